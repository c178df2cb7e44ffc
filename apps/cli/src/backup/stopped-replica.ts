import { backupParts, PARTITION_KIND } from "@dt/cluster/internal";
import { KvStateMachine } from "@dt/kv";
import { CoordinatorState, PartitionState } from "@dt/mq";
import { type LogState, type SnapshotMeta, type StateMachine } from "@dt/raft";
import type { DataDirectory, FileLog, FileSnapshotStore } from "@dt/raft-log-file";
import { replayLog } from "@dt/raft/internal";
import { partsOf, type SentPart } from "./source-node.ts";

/** The position of a log entry. */
export interface Position {
  readonly term: number;
  readonly index: number;
}

const STATE_MACHINES = new Map<string, () => StateMachine<unknown>>([
  ["tree", () => new KvStateMachine()],
  ["flat", () => KvStateMachine.flat()],
  ["consumers", () => new CoordinatorState()],
  [PARTITION_KIND, () => new PartitionState()],
]);

/** Positive if a log that ends at `a` is more up to date than one that ends at `b`, as an election compares them. */
export function compare(a: Position, b: Position): number {
  return a.term - b.term || a.index - b.index;
}

/** One group in the read-only view of one data directory. */
export class StoppedReplica {
  readonly nodeId: number;
  /** The last stored entry, intact or not. */
  readonly end: Position;
  /** False if the replica lost entries after `end` that it may have acknowledged. */
  readonly isEndKnown: boolean;
  /** Null for a custom group kind. */
  readonly stateMachine: StateMachine<unknown> | null;
  readonly #data: DataDirectory;
  readonly #groupId: number;
  readonly #log: FileLog;
  readonly #state: LogState;
  readonly #snapshots: FileSnapshotStore;
  #snapshot: SnapshotMeta | null | undefined;

  /** Rejects with the errors of the log and of the snapshot store. */
  static async open(
    data: DataDirectory,
    groupId: number,
    { kind, incarnation }: { readonly kind: string; readonly incarnation: number },
  ): Promise<StoppedReplica> {
    const log = data.log(groupId);
    const snapshots = data.snapshots(groupId);
    try {
      log.setIncarnation(incarnation);
      const state = await log.open();
      const [newest] = await snapshots.open();
      await snapshots.close();
      return new StoppedReplica(data, groupId, kind, log, state, newest);
    } catch (error) {
      await Promise.allSettled([log.close(), snapshots.close()]);
      throw error;
    }
  }

  private constructor(
    data: DataDirectory,
    groupId: number,
    kind: string,
    log: FileLog,
    state: LogState,
    newest: SnapshotMeta | undefined,
  ) {
    const { lastIndex, termRuns, prevTerm, removedEnd } = state;
    const last = { index: lastIndex, term: termRuns.at(-1)?.term ?? prevTerm };
    this.nodeId = data.identity.nodeId;
    this.end = newest !== undefined && compare(newest, last) > 0 ? newest : last;
    this.isEndKnown = log.lostEnd === null && compare(this.end, removedEnd ?? this.end) >= 0;
    this.stateMachine = STATE_MACHINES.get(kind)?.() ?? null;
    this.#data = data;
    this.#groupId = groupId;
    this.#log = log;
    this.#state = state;
    this.#snapshots = data.snapshots(groupId);
  }

  /**
   * Returns a snapshot that covers all intact entries, or the newest stored one if there is no
   * state machine. Null if there is none.
   */
  async snapshot(): Promise<SnapshotMeta | null> {
    if (this.#snapshot === undefined) {
      const { stateMachine } = this;
      const snapshots = this.#snapshots;
      const stored = { groupId: this.#groupId, log: this.#log, state: this.#state, snapshots };
      this.#snapshot =
        stateMachine === null
          ? ((await snapshots.open())[0] ?? null)
          : await replayLog({ ...stored, stateMachine });
    }
    return this.#snapshot;
  }

  /** Yields what a running node would send for a snapshot returned by `snapshot`. */
  async *parts({ id, index }: SnapshotMeta, withLog: boolean): AsyncGenerator<SentPart> {
    const snapshots = this.#snapshots;
    const group = {
      batches: async (firstIndex: number, maxBytes: number) => ({
        batches: await this.#log.read(firstIndex, index, maxBytes),
      }),
      stateMachine: this.stateMachine ?? { firstRetainedIndex: () => this.#firstReplayable() },
    };
    const reader = await snapshots.read(id);
    try {
      const source = { group, snapshots, identity: () => this.#data.identity };
      yield* partsOf(backupParts(source, reader, withLog));
    } finally {
      await reader.close();
    }
  }

  async close(): Promise<void> {
    // The view keeps a new snapshot in memory until it is removed.
    if (this.#snapshot !== undefined && this.#snapshot !== null) {
      await this.#snapshots.remove(this.#snapshot.id);
    }
    await Promise.all([this.#log.close(), this.#snapshots.close()]);
  }

  /** An unknown state machine may keep its data in the log, so every entry that a restore can use is saved. */
  #firstReplayable(): number {
    const { prevIndex } = this.#state;
    const oldest = this.#snapshots.finished.findLast(({ index }) => index >= prevIndex);
    return prevIndex === 0 ? 1 : (oldest?.index ?? Infinity) + 1;
  }
}

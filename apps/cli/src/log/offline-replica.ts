import { basename, dirname } from "node:path";
import type { GroupEntry } from "@dt/cluster";
import { PARTITION_KIND } from "@dt/cluster/internal";
import {
  isSnapshotDamaged,
  RaftError,
  type ConfigEntry,
  type EntryBatch,
  type LogState,
  type SnapshotMeta,
  type StateMachine,
  type Write,
} from "@dt/raft";
import type { DataDirectory, FileLog, FileSnapshotStore } from "@dt/raft-log-file";
import type { ReadOnlyView } from "@dt/raft-log-file/internal";
import { replayLog } from "@dt/raft/internal";
import type { DroppedFiles, SaveMethod } from "./dropped-files.ts";

const READ_BYTES = 4 << 20;

/** The log and the snapshots of one group on a stopped node, and what remains of them without help from a peer. */
export class OfflineReplica {
  readonly log: FileLog;
  /** The state in which the log was found. */
  readonly state: LogState;
  /** Entries are corrupt, or may be missing at the end. */
  readonly isDamaged: boolean;
  readonly #groupId: number;
  readonly #snapshots: FileSnapshotStore;
  /** The snapshot that the state machine starts from. */
  #base: SnapshotMeta | null = null;
  /** The log must be reset to start after `#base`. */
  #needsReset = false;
  #lastKeptIndex = 0;

  private constructor(
    groupId: number,
    log: FileLog,
    state: LogState,
    snapshots: FileSnapshotStore,
  ) {
    this.#groupId = groupId;
    this.log = log;
    this.state = state;
    this.isDamaged = (state.damaged ?? []).length > 0 || log.lostEnd !== null;
    this.#snapshots = snapshots;
  }

  /**
   * Opens a replica for the duration of `work`. `entry` is null for a group that no cluster metadata describes. Rejects with the
   * errors of the log, and with DT_RAFT_SNAPSHOT_MISSING if the log is compacted and no snapshot is intact.
   */
  static async use<T>(
    data: DataDirectory,
    groupId: number,
    entry: GroupEntry | null,
    work: (replica: OfflineReplica) => T | Promise<T>,
  ): Promise<T> {
    const [log, snapshots] = [data.log(groupId), data.snapshots(groupId)];
    try {
      if (entry !== null) {
        log.setIncarnation(entry.incarnation);
      }
      const replica = new OfflineReplica(groupId, log, await log.open(), snapshots);
      await replica.#chooseBase(await snapshots.open(), entry?.kind === PARTITION_KIND);
      await replica.#findEnd();
      return await work(replica);
    } finally {
      await Promise.all([log.close(), snapshots.close()]);
    }
  }

  /** Applies the entries that a recovery keeps to a new state machine, and returns it. Rejects as `use` and `replayLog`. */
  static async replay<R, S extends StateMachine<R>>(
    { data }: ReadOnlyView,
    groupId: number,
    entry: GroupEntry | null,
    stateMachine: S,
  ): Promise<S> {
    await OfflineReplica.use(data, groupId, entry, (replica) => replica.dropDamage(null));
    const [log, snapshots] = [data.log(groupId), data.snapshots(groupId)];
    try {
      if (entry !== null) {
        log.setIncarnation(entry.incarnation);
      }
      await replayLog({ groupId, log, state: await log.open(), snapshots, stateMachine });
      return stateMachine;
    } finally {
      await Promise.all([log.close(), snapshots.close()]);
    }
  }

  /** The last entry that remains after `dropDamage`. */
  get lastKeptIndex(): number {
    return this.#lastKeptIndex;
  }

  /** The newest known configuration, even if `dropDamage` drops its entry; null for the initial members. */
  get config(): ConfigEntry | null {
    const { membershipIndex: index = 0, term = 0, membership: payload } = this.#base ?? {};
    const ofSnapshot = index === 0 || payload === undefined ? null : { index, term, payload };
    const ofLog = this.state.configs.at(-1);
    const isReplaced = this.#needsReset && !this.isDamaged;
    return ofLog === undefined || isReplaced || ofLog.index < index ? ofSnapshot : ofLog;
  }

  /**
   * Leaves a replica that starts without its peers, and returns the state of its log. Files are saved in `dropped` before
   * anything in them is dropped; null is for a read-only view.
   */
  async dropDamage(dropped: DroppedFiles | null): Promise<LogState> {
    const base = this.#base;
    const unusable = this.#snapshots.finished.filter(({ index }) => index > this.#lastKeptIndex);
    if (this.isDamaged || unusable.length > 0) {
      await dropped?.save(this.#groupId, (file) => this.#saveMethod(file, unusable.length > 0));
    }
    // First: a snapshot after the end of the log would replace the log.
    for (const { id } of unusable) {
      await this.#snapshots.remove(id);
    }
    const batches = base !== null && this.#needsReset ? await this.#readAfter(base.index) : [];
    const isCut = (this.state.damaged ?? []).length > 0;
    const cut = isCut ? await this.log.cutDamage() : this.state;
    const reset = this.#needsReset ? base : null;
    const lastIndex = reset === null ? cut.lastIndex : this.#lastKeptIndex;
    const lastChain = batches.at(-1)?.chain ?? reset?.chain ?? cut.lastChain;
    const term = Math.max(cut.hardState.term, reset?.term ?? 0);
    const vote = term === cut.hardState.term ? cut.hardState.vote : 0;
    const hardState = { term, vote, commitIndex: Math.min(cut.hardState.commitIndex, lastIndex) };
    await this.#write({ io: { term, sequence: 0 }, hardState, reset, truncateFrom: 0, batches });
    await this.log.confirmEnd();
    return { ...cut, hardState, lastIndex, lastChain };
  }

  async #chooseBase(newestFirst: readonly SnapshotMeta[], isPartition: boolean): Promise<void> {
    const { prevIndex, firstIndex } = this.state;
    const candidates = newestFirst.filter(({ index }) => index >= prevIndex);
    // The log of a partition holds its messages. A snapshot after the damage would discard the intact ones before it.
    if (isPartition && this.isDamaged) {
      const end = this.#lastIntactAfter(0);
      this.#base = await this.#firstIntact(candidates.filter(({ index }) => index <= end));
      if (this.#base !== null || firstIndex === 1) {
        return;
      }
    }
    this.#base = await this.#firstIntact(candidates);
    if (this.#base === null && firstIndex > 1) {
      throw new RaftError({ code: "DT_RAFT_SNAPSHOT_MISSING", groupId: this.#groupId, firstIndex });
    }
  }

  /** Corruption that the snapshot covers does not affect the entries after the snapshot. */
  async #findEnd(): Promise<void> {
    const base = this.#base;
    const { index = 0 } = base ?? {};
    const end = this.#lastIntactAfter(index);
    this.#needsReset =
      base !== null && (this.#lastIntactAfter(0) < index || this.log.termAt(index) !== base.term);
    this.#needsReset &&= index !== this.state.prevIndex || base?.term !== this.state.prevTerm;
    const [next] = this.#needsReset && end > index ? await this.log.read(index + 1, end, 1) : [];
    this.#lastKeptIndex = !this.#needsReset || next?.prevChain === base?.chain ? end : index;
  }

  /** Returns the last index of the intact entries that follow `index`. */
  #lastIntactAfter(index: number): number {
    const range = this.state.damaged?.find(({ lastIndex }) => lastIndex > index);
    return range === undefined ? this.state.lastIndex : range.firstIndex - 1;
  }

  async #firstIntact(metas: readonly SnapshotMeta[]): Promise<SnapshotMeta | null> {
    for (const meta of metas) {
      try {
        const reader = await this.#snapshots.read(meta.id);
        try {
          for (let at = 0; at < meta.byteLength; at += READ_BYTES) {
            await reader.read(at, READ_BYTES);
          }
        } finally {
          await reader.close();
        }
        return meta;
      } catch (error) {
        if (!isSnapshotDamaged(error)) {
          throw error;
        }
      }
    }
    return null;
  }

  #saveMethod(file: string, dropsSnapshots: boolean): SaveMethod {
    if (dirname(file) !== "log") {
      return dirname(file) === "." ? "copy" : dropsSnapshots ? "link" : "skip";
    }
    if (!file.endsWith(".log")) {
      return "skip";
    }
    const [range] = this.state.damaged ?? [];
    const isCut = range !== undefined && basename(file) >= basename(range.file);
    return isCut ? "link" : this.#needsReset ? "copy" : "skip";
  }

  async #readAfter(index: number): Promise<EntryBatch[]> {
    const batches: EntryBatch[] = [];
    for (let last = index; last < this.#lastKeptIndex; last = batches.at(-1)?.lastIndex ?? last) {
      batches.push(...(await this.log.read(last + 1, this.#lastKeptIndex, READ_BYTES)));
    }
    return batches;
  }

  #write(write: Write): Promise<void> {
    return new Promise((resolve, reject) => {
      this.log.write(write, (error) => (error === null ? resolve() : reject(error)));
    });
  }
}

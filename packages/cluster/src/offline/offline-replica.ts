import { existsSync } from "node:fs";
import { basename, dirname, sep } from "node:path";
import { messageOf, settled } from "@dt/codec/internal";
import {
  RaftError,
  type StateMachine,
  type ConfigEntry,
  type EntryBatch,
  type LogState,
  type SnapshotMeta,
} from "@dt/raft";
import {
  decodeConfigPayload,
  encodeConfigPayload,
  canReplay,
  continues,
  firstIntact,
  isIntactAt,
  loadStore,
  replayLog,
} from "@dt/raft/internal";
import type { DataDirectory, FileLog, FileSnapshotStore } from "@dt/raft-log-file";
import type { ReadOnlyView } from "@dt/raft-log-file/internal";
import type { BackupPart } from "../gen/backup.ts";
import { backupParts, entriesOf, NO_SNAPSHOT } from "../groups/backup-service.ts";
import type { DroppedFiles, SaveMethod } from "../groups/dropped-files.ts";
import { replicaDirectory, STATE_FOLDER } from "../groups/replica-directory.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { PARTITION_KIND } from "../metadata/names.ts";
import type { GroupPlan } from "./group-plan.ts";
import { useKind, type OfflineOptions, type OfflineStore } from "./offline-kinds.ts";

const READ_BYTES = 4 << 20;
const NO_CONFIG = decodeConfigPayload(Buffer.alloc(0));

/** The position of a log entry. */
export type Position = Pick<SnapshotMeta, "term" | "index">;

/** Positive if a log that ends at `a` is more up to date than one that ends at `b`, as an election compares them. */
export function compare(a: Position, b: Position): number {
  return a.term - b.term || a.index - b.index;
}

/** What a backup saves of a replica: a snapshot, and the entries after it up to `end`. */
export interface ReplicaBackup {
  readonly snapshot: SnapshotMeta;
  readonly end: Position;
  /** The configuration payload at `end`. Undefined for the initial members. */
  readonly membership: Buffer | undefined;
  /** The first entry to save before the snapshot, for a group that keeps its data in the log. */
  readonly firstRetained: number;
  /** The log starts after the snapshot, so the later state is only in a store that was not read. */
  readonly hasGap?: boolean;
  /** The state at `end`, if the log was replayed. */
  readonly stateMachine?: StateMachine;
}

/** What a check has found beyond the integrity of a replica's log. */
export interface ReplicaFindings {
  /** Corrupt snapshots, an unusable store, and what is missing of the retained range. */
  readonly problems: readonly string[];
  /** Why the check could not finish. */
  readonly unchecked?: string;
  /** The log is corrupt only where the replica no longer needs it. */
  readonly isDamageObsolete?: boolean;
  /** A snapshot or the store covers all corruption. */
  readonly canStart?: boolean;
  /** What `dropDamage` does with the log; null if nothing. */
  readonly drop?: {
    readonly firstIndex: number;
    readonly retainedIndex: number;
    readonly stored: SnapshotMeta | null;
    readonly discards: readonly string[];
  } | null;
}

/** The log and the snapshots of one group on a stopped node, and what remains of them without help from a peer. */
export class OfflineReplica {
  readonly nodeId: number;
  readonly log: FileLog;
  /** The state in which the log was found. */
  state: LogState;
  /** The last stored entry, intact or not. */
  readonly end: Position;
  /** False if the replica lost entries after `end` that it may have acknowledged. */
  readonly isEndKnown: boolean;
  readonly #data: DataDirectory;
  readonly #groupId: number;
  #snapshots: FileSnapshotStore;
  /** The snapshot or the store's position that the state machine starts from. */
  #base: SnapshotMeta | null = null;
  /** The log must be reset to start after `#base`. */
  #needsReset = false;
  #lastKeptIndex = 0;
  #backup: ReplicaBackup | null | undefined;

  private constructor(
    data: DataDirectory,
    groupId: number,
    log: FileLog,
    state: LogState,
    snapshots: FileSnapshotStore,
  ) {
    this.nodeId = data.identity.nodeId;
    this.#data = data;
    this.#groupId = groupId;
    this.log = log;
    this.state = state;
    this.#snapshots = snapshots;
    const [last, [newest = last]] = [this.positionAt(state.lastIndex), snapshots.finished];
    this.end = compare(newest, last) > 0 ? newest : last;
    this.isEndKnown = log.lostEnd === null && compare(this.end, state.removedEnd ?? this.end) >= 0;
  }

  /** `entry` is null for a group that no cluster metadata describes. Rejects with the errors of the log and the snapshots. */
  static async open(
    data: DataDirectory,
    groupId: number,
    entry: GroupEntry | null,
  ): Promise<OfflineReplica> {
    const [log, snapshots] = [data.log(groupId), data.snapshots(groupId)];
    try {
      if (entry !== null) {
        log.setIncarnation(entry.incarnation);
      }
      const state = await log.open();
      await snapshots.open();
      return new OfflineReplica(data, groupId, log, state, snapshots);
    } catch (error) {
      await Promise.allSettled([log.close(), snapshots.close()]);
      throw error;
    }
  }

  /**
   * Opens a replica for the duration of `work`. `stored` is the position of its state machine's store. Rejects as `open`, and
   * with DT_RAFT_SNAPSHOT_MISSING if neither an intact snapshot nor the store covers the compacted entries.
   */
  static async use<T>(
    data: DataDirectory,
    { groupId, entry, retainedIndex = 0 }: Pick<GroupPlan, "groupId" | "entry" | "retainedIndex">,
    stored: SnapshotMeta | null,
    work: (replica: OfflineReplica) => T | Promise<T>,
  ): Promise<T> {
    await using replica = await OfflineReplica.open(data, groupId, entry);
    await replica.#skipBefore(retainedIndex);
    if (!(await replica.#examine(entry?.kind === PARTITION_KIND, stored))) {
      const { firstIndex } = replica.state;
      throw new RaftError({ code: "DT_RAFT_SNAPSHOT_MISSING", groupId, firstIndex });
    }
    return await work(replica);
  }

  /** Applies the entries that a recovery keeps to a new state machine, and returns it. Rejects as `use` and `replayLog`. */
  static async replay<S extends StateMachine>(
    { data }: ReadOnlyView,
    group: Pick<GroupPlan, "groupId" | "entry" | "retainedIndex">,
    stateMachine: S,
  ): Promise<S> {
    await OfflineReplica.use(data, group, null, (replica) => replica.dropDamage(null));
    await using replica = await OfflineReplica.open(data, group.groupId, group.entry);
    await replica.#replay(stateMachine);
    return stateMachine;
  }

  positionAt(index: number): Position {
    const { termRuns, prevTerm } = this.state;
    return { index, term: termRuns.findLast((run) => run.firstIndex <= index)?.term ?? prevTerm };
  }

  /**
   * The position of the state machine's store, or null. Only a store lets a group compact its log without a snapshot, so that of an
   * unknown kind has reached at least the start of the log. Its configuration is then taken from `entry`.
   */
  async storedPosition(
    entry: GroupEntry,
    stateMachine?: StateMachine,
  ): Promise<SnapshotMeta | null> {
    if (stateMachine !== undefined) {
      return (await loadStore(stateMachine, this.#groupId, entry.incarnation))?.position ?? null;
    }
    // Beside a corrupt snapshot, only the kind's own files suggest a store.
    const own = replicaDirectory(this.#data.path, this.#groupId, entry.incarnation);
    const hasFiles = existsSync(own) && (await this.#data.fileSystem.list(own)).length > 0;
    // A kind that has created its directory and has nothing there has lost its store.
    if (hasFiles ? await this.#examine(false, null) : existsSync(own) || this.#isCovered(null)) {
      return null;
    }
    const { prevIndex: index, prevTerm: term, prevChain: chain } = this.state;
    // A replica that is being moved away is still a voter.
    const voters = [...new Set([...entry.members, this.nodeId])];
    const members = voters.map((nodeId) => ({ nodeId, host: "", port: 0 }));
    const membership = encodeConfigPayload({ ...NO_CONFIG, members, voters });
    return { ...NO_SNAPSHOT, index, term, chain, membership, membershipIndex: index };
  }

  /** Whether `stored` or a snapshot, even a corrupt one, covers the compacted entries. */
  #isCovered(stored: SnapshotMeta | null): boolean {
    const { finished, damaged } = this.#snapshots;
    const bases = [...finished, stored ?? NO_SNAPSHOT];
    return damaged.length > 0 || bases.some(({ index }) => index >= this.state.prevIndex);
  }

  /** Covers all intact entries. Null for an empty replica. The data directory must be a read-only view. */
  async backup(entry: GroupEntry, options: OfflineOptions): Promise<ReplicaBackup | null> {
    if (this.#backup === undefined) {
      this.#backup = await useKind(options, this.#data, this.#groupId, entry, (stateMachine) =>
        this.#makeBackup(entry, stateMachine),
      );
    }
    return this.#backup;
  }

  /** Yields the result of `backup` as a running node would send it. */
  async *parts(backup: ReplicaBackup, withLog: boolean): AsyncGenerator<BackupPart> {
    const { snapshot, end, firstRetained } = backup;
    const batches = async (firstIndex: number, maxBytes: number) => ({
      batches: await this.log.read(firstIndex, end.index, maxBytes),
    });
    const [group, snapshots] = [{ batches, stateMachine: {} }, this.#snapshots];
    const source = { group, snapshots, identity: () => this.#data.identity };
    const reader = snapshot === NO_SNAPSHOT ? null : await snapshots.read(snapshot.id);
    try {
      const empty = { meta: NO_SNAPSHOT, read: () => Promise.resolve(Buffer.alloc(0)) };
      yield* backupParts(source, reader ?? empty, withLog, firstRetained);
      yield* entriesOf(group, snapshot.index + 1, end.index);
    } finally {
      await reader?.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A view keeps a new snapshot in memory until it is removed.
    if (this.#backup && this.#backup.snapshot !== NO_SNAPSHOT) {
      await this.#snapshots.remove(this.#backup.snapshot.id);
    }
    await Promise.all([this.log.close(), this.#snapshots.close()]);
  }

  /** The data directory must be a read-only view. */
  async check(entry: GroupEntry | null, stateMachine?: StateMachine): Promise<ReplicaFindings> {
    const { damaged = [], firstIndex, lastIndex, heardCommit } = this.state;
    const problems = this.#snapshots.damaged.map((path) => `snapshot ${basename(path)} is corrupt`);
    for (const meta of this.#snapshots.finished) {
      if ((await firstIntact(this.#snapshots, [meta])) === null) {
        problems.push(`snapshot ${meta.id} is corrupt`);
      }
    }
    let stored: SnapshotMeta | null = null;
    let unchecked: string | undefined;
    try {
      if (entry !== null && stateMachine !== undefined && "verifyStore" in stateMachine) {
        stored = await this.storedPosition(entry, stateMachine);
        (stateMachine as OfflineStore).verifyStore();
        if (!this.#isCovered(stored)) {
          problems.push(`the database lacks entries before ${firstIndex}, where the log starts`);
        }
      } else if (
        entry !== null &&
        stateMachine === undefined &&
        !this.#isCovered(await this.storedPosition(entry))
      ) {
        // The kind may keep its store elsewhere.
        unchecked = `no snapshot or database here has the entries before ${firstIndex}, where the log starts`;
      }
    } catch (error) {
      problems.push(`the database is unusable: ${messageOf(error)}`);
    }
    const gapEnd = damaged.at(-1)?.lastIndex ?? 0;
    const readableIndex = Math.max(firstIndex, gapEnd + 1);
    const covered =
      stored && isIntactAt(this.state, stored) ? stored.index : await this.#coveredIndex(Infinity);
    const canStart = this.log.lostEnd === null && gapEnd <= covered;
    // A state machine of an unknown kind may retain entries.
    let retained = Infinity;
    if (entry !== null) {
      retained = readableIndex === 1 ? 1 : await this.retainedIndex(stateMachine);
    }
    // A replica that was catching up does not know yet what has been deleted.
    if (retained > 0 && readableIndex > retained && lastIndex >= (heardCommit?.index ?? 0)) {
      const gap = damaged.find((range) => range.lastIndex >= retained);
      const from = firstIndex > retained ? retained : (gap?.firstIndex ?? retained);
      const loss = canStart ? stateMachine?.describeLoss?.(from, readableIndex - 1) : undefined;
      problems.push(`the replica lacks ${loss?.what ?? "retained entries"}`);
    }
    if (!this.isDamaged) {
      return { problems, ...(unchecked !== undefined && { unchecked }) };
    }
    await this.#skipBefore(retained);
    await this.#examine(entry?.kind === PARTITION_KIND, stored);
    const drop = this.isDamaged
      ? {
          retainedIndex: retained,
          stored,
          discards: this.discards,
          firstIndex: this.state.damaged?.[0]?.firstIndex ?? lastIndex + 1,
        }
      : null;
    return { problems, canStart, isDamageObsolete: canStart && gapEnd < retained, drop };
  }

  /** The first entry that a new state machine retains after the intact entries; 0 if unknown. The data directory must be a read-only view. */
  async retainedIndex(stateMachine: StateMachine | undefined): Promise<number> {
    if (stateMachine?.firstRetainedIndex === undefined) {
      return stateMachine === undefined ? 0 : Infinity;
    }
    const before = this.#snapshots.finished;
    // A replay from a snapshot that the log does not continue would reset the log.
    const canRun =
      canReplay(stateMachine) && (before[0] === undefined || continues(this.state, before[0]));
    // A state that cannot be replayed must not prevent a recovery, which then assumes that every entry is retained.
    const replayed = canRun ? await this.#replay(stateMachine, true).catch(() => null) : null;
    return replayed === null ? 0 : stateMachine.firstRetainedIndex();
  }

  /** The newest intact snapshot before `endIndex` from which a corrupt log continues; 0 for none. */
  async #coveredIndex(endIndex: number): Promise<number> {
    const usable = this.#snapshots.finished.filter(
      (meta) => this.isDamaged && meta.index < endIndex && isIntactAt(this.state, meta),
    );
    return (await firstIntact(this.#snapshots, usable))?.index ?? 0;
  }

  /** Leaves the corrupt ranges before the retained entries, as a start does. A log that retains nothing is reset instead. */
  async #skipBefore(retainedIndex: number): Promise<void> {
    const { damaged = [] } = retainedIndex === Infinity ? {} : this.state;
    const needed = damaged.find(({ lastIndex }) => lastIndex >= retainedIndex);
    const covered = await this.#coveredIndex(needed?.firstIndex ?? Infinity);
    for (const range of damaged.filter(({ lastIndex }) => lastIndex < covered)) {
      this.state = await this.log.skipDamage(range);
    }
  }

  /** Entries are corrupt, or may be missing at the end. */
  get isDamaged(): boolean {
    return (this.state.damaged ?? []).length > 0 || this.log.lostEnd !== null;
  }

  /** Names all that `dropDamage` discards. */
  get discards(): string[] {
    const { firstIndex, lastIndex } = this.state;
    const kept = this.#lastKeptIndex;
    return [
      ...(this.#needsReset
        ? [`entries ${firstIndex} to ${this.#base?.index}, which a snapshot replaces`]
        : []),
      ...(kept < lastIndex ? [`entries ${kept + 1} to ${lastIndex}`] : []),
      ...this.#snapshots.finished
        .filter(({ index }) => index > kept)
        .map(({ id }) => `snapshot ${id}`),
    ];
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
    const write = { io: { term, sequence: 0 }, hardState, reset, truncateFrom: 0, batches };
    await settled((done) => this.log.write(write, done));
    await this.log.confirmEnd();
    return { ...cut, hardState, lastIndex, lastChain };
  }

  async #replay(stateMachine: StateMachine, isTrial = false): Promise<SnapshotMeta | null> {
    await this.#snapshots.close();
    const { log, state } = this;
    this.#snapshots = this.#data.snapshots(this.#groupId);
    return replayLog(
      {
        groupId: this.#groupId,
        log,
        state,
        snapshots: this.#snapshots,
        stateMachine,
      },
      isTrial,
    );
  }

  /** Entries that cannot be replayed here are saved as they are, and the restored group applies them. */
  async #makeBackup(entry: GroupEntry, stateMachine?: StateMachine): Promise<ReplicaBackup | null> {
    const upTo = (snapshot: SnapshotMeta, firstRetained: number): ReplicaBackup => {
      const membership = snapshot.membershipIndex === 0 ? undefined : snapshot.membership;
      return { snapshot, end: snapshot, membership, firstRetained };
    };
    if (stateMachine !== undefined && canReplay(stateMachine)) {
      const snapshot = await this.#replay(stateMachine);
      const firstRetained = stateMachine.firstRetainedIndex?.() ?? Infinity;
      return snapshot && { ...upTo(snapshot, firstRetained), stateMachine };
    }
    const store = stateMachine && (await loadStore(stateMachine, this.#groupId, entry.incarnation));
    const saved = await store
      ?.snapshot(this.log, this.state, this.#snapshots)
      .catch(async (error: unknown) =>
        // A log that has every entry can replace a corrupt database.
        stateMachine && "verifyStore" in stateMachine && (await this.#examine(false, null))
          ? null
          : Promise.reject(error),
      );
    this.state = saved ?? this.state;
    const { finished } = this.#snapshots;
    if (!(await this.#examine(false, null))) {
      if (finished[0] === undefined) {
        throw new Error(
          "no snapshot or store covers its compacted entries; to save a store, pass the group's kind to saveBackup of dt/cluster",
        );
      }
      return { ...upTo(finished[0], Infinity), hasGap: true };
    }
    // An unknown state machine may keep its data in the log, so every entry that a restore can use is saved.
    const { prevIndex } = this.state;
    const oldest =
      prevIndex === 0 ? NO_SNAPSHOT : finished.findLast(({ index }) => index >= prevIndex);
    const retains = stateMachine === undefined || stateMachine.firstRetainedIndex !== undefined;
    const backup = upTo(this.#base ?? NO_SNAPSHOT, retains && oldest ? oldest.index + 1 : Infinity);
    if (this.#lastKeptIndex > backup.end.index) {
      return {
        ...backup,
        end: this.positionAt(this.#lastKeptIndex),
        membership: this.config?.payload,
      };
    }
    return this.#base && backup;
  }

  /** Chooses the base and the entries after it. Returns false if nothing covers the compacted entries. */
  async #examine(isPartition: boolean, stored: SnapshotMeta | null): Promise<boolean> {
    const { prevIndex, firstIndex } = this.state;
    const candidates = this.#snapshots.finished.filter(({ index }) => index >= prevIndex);
    // The log of a partition holds its messages. A snapshot after the damage would discard the intact ones before it.
    const keepsStart = isPartition && this.isDamaged;
    if (keepsStart) {
      const end = this.#lastIntactAfter(0);
      this.#base = await firstIntact(
        this.#snapshots,
        candidates.filter(({ index }) => index <= end),
      );
    }
    if (!keepsStart || firstIndex > 1) {
      this.#base ??= await firstIntact(this.#snapshots, candidates);
    }
    if (stored !== null && stored.index >= (this.#base?.index ?? prevIndex)) {
      this.#base = stored;
    }
    await this.#findEnd();
    return this.#base !== null || firstIndex === 1;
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

  #saveMethod(file: string, dropsSnapshots: boolean): SaveMethod {
    if (file.startsWith(`${STATE_FOLDER}${sep}`)) {
      return "skip";
    }
    if (dirname(file) !== "log") {
      const ofSnapshot = dropsSnapshots ? "link" : "skip";
      return dirname(file) === "." ? "copy" : ofSnapshot;
    }
    if (!file.endsWith(".log")) {
      return "skip";
    }
    const [range] = this.state.damaged ?? [];
    const isCut = range !== undefined && basename(file) >= basename(range.file);
    const uncut = this.#needsReset ? "copy" : "skip";
    return isCut ? "link" : uncut;
  }

  async #readAfter(index: number): Promise<EntryBatch[]> {
    const batches: EntryBatch[] = [];
    for (let last = index; last < this.#lastKeptIndex; last = batches.at(-1)?.lastIndex ?? last) {
      batches.push(...(await this.log.read(last + 1, this.#lastKeptIndex, READ_BYTES)));
    }
    return batches;
  }
}

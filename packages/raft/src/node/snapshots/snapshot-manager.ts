import { backoffMs } from "@dt/codec/internal";
import { Role } from "../../core/output.ts";
import { RaftError } from "../../errors.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { membershipOf } from "../recovery/recover-state.ts";
import { EnvelopeSource } from "./envelope.ts";
import { buildSnapshot } from "./snapshot-build.ts";
import type { SnapshotParts } from "./snapshot-parts.ts";
import { SnapshotPolicy } from "./snapshot-policy.ts";

/** The first and the longest delay after a failed build. */
const FIRST_RETRY_MS = 2000;
const MAX_RETRY_MS = 60_000;

interface Waiter {
  /** The request fails if no snapshot can be started by then. */
  readonly deadlineMs: number;
  readonly resolve: (meta: SnapshotMeta) => void;
  readonly reject: (error: RaftError) => void;
}

export interface SnapshotManagerEvents {
  /** A snapshot build has finished or failed. */
  readonly onBuilt: () => void;
  /** The first index that the log must keep, regardless of snapshots. */
  readonly firstNeeded: () => number;
}

/**
 * Takes snapshots on schedule or on request, retains the newest, and compacts the log up to the oldest. If the state machine has a
 * store, the schedule syncs the store instead, and the log is compacted up to that sync. A failed build is retried with
 * exponential backoff, which only `take` skips.
 */
export class SnapshotManager {
  readonly #parts: SnapshotParts;
  readonly #events: SnapshotManagerEvents;
  readonly #policy: SnapshotPolicy;
  /** A build or a sync is running. They exclude each other, so that the log still continues from a new snapshot. */
  #isBuilding = false;
  /** The store is durable up to this index. */
  #syncedIndex = 0;
  #isWanted = false;
  /** The members expect the pause of the next build. */
  #isAnnounced = false;
  /** The schedule's last snapshot has not succeeded yet. */
  #isOverdue = false;
  #failures = 0;
  #retryAtMs = -Infinity;
  #waiters: Waiter[] = [];
  /** The first index last passed to `log.dropHead`. */
  #headIndex = 1;
  /** The value of `firstRetainedIndex` when retention last ran. */
  #firstRetained = Infinity;
  /** The snapshot being built is waiting for the log to be durable up to `index`. */
  #early: { readonly index: number; readonly end: () => void } | null = null;
  #isClosed = false;

  constructor(parts: SnapshotParts, events: SnapshotManagerEvents) {
    const { catalog, clock, options } = parts;
    this.#parts = parts;
    this.#events = events;
    this.#policy = new SnapshotPolicy(options, catalog.newest?.index ?? 0, clock.nowMs());
  }

  /** A snapshot is being built or has been requested. */
  get isBusy(): boolean {
    return this.#isBuilding || this.#isWanted;
  }

  /** The number of consecutive builds that have failed. */
  get failures(): number {
    return this.#failures;
  }

  /** Requests a snapshot at the next tick, or after the current build or backoff. */
  want(): void {
    this.#isWanted = true;
  }

  /** Like `want`, but resolves when the snapshot is durable. */
  take(): Promise<SnapshotMeta> {
    return new Promise((resolve, reject) => {
      const { clock, groupId, options, takeState } = this.#parts;
      if (takeState === null) {
        reject(new RaftError({ code: "DT_RAFT_NO_SNAPSHOTS", groupId }));
        return;
      }
      // A newly started member learns the commit index within about this time.
      const deadlineMs = clock.nowMs() + 2 * options.electionTimeoutMaxMs;
      this.#waiters.push({ deadlineMs, resolve, reject });
      this.#isWanted = true;
    });
  }

  /** Rejects the requests whose deadline has passed. `why` explains why no snapshot can be taken. */
  expire(nowMs: number, why: string): void {
    const { groupId } = this.#parts;
    const expired = this.#waiters.filter(({ deadlineMs }) => nowMs >= deadlineMs);
    if (expired.length > 0) {
      this.#waiters = this.#waiters.filter(({ deadlineMs }) => nowMs < deadlineMs);
      const fault = { code: "DT_RAFT_SNAPSHOT_FAILED", groupId } as const;
      expired.forEach(({ reject }) => reject(new RaftError(fault, { cause: new Error(why) })));
    }
  }

  /** Runs between turns, when the state machine is at the applied index. */
  onTick(nowMs: number): void {
    if (this.#early !== null && this.#early.index <= this.#parts.core.durableIndex) {
      this.#endEarly();
    }
    if (this.#parts.firstRetainedIndex() !== this.#firstRetained) {
      this.#retain();
    }
    this.#dropHead();
    const { syncState, takeState } = this.#parts;
    const isDue = this.#isOverdue || this.#isDue(nowMs);
    const mayBuild = nowMs >= this.#retryAtMs || this.#waiters.length > 0;
    if (mayBuild && (this.#isWanted || (isDue && syncState === undefined))) {
      this.#build(nowMs);
    } else if (isDue && syncState !== undefined && takeState !== null && !this.#isBuilding) {
      this.#sync(syncState, nowMs);
    }
  }

  /** Registers a snapshot received from another member. */
  received(meta: SnapshotMeta): void {
    const { applies, catalog, clock } = this.#parts;
    catalog.add(meta);
    this.#policy.taken(meta.index, applies.appliedBytes, clock.nowMs());
  }

  close(): void {
    this.#isClosed = true;
    this.#endEarly();
    const waiters = this.#waiters;
    this.#waiters = [];
    waiters.forEach((waiter) => waiter.reject(this.#stopped()));
  }

  /** Whether a restart would replay an entry before `StateMachine.firstReplayableIndex`. */
  get wouldReplayOldEntries(): boolean {
    const { catalog, stateMachine } = this.#parts;
    const savedIndex = Math.max(catalog.newest?.index ?? 0, this.#syncedIndex);
    return savedIndex < (stateMachine.firstReplayableIndex?.() ?? 0) - 1;
  }

  #isDue(nowMs: number): boolean {
    const { applies, stateMachine } = this.#parts;
    const leastIndex = (stateMachine.firstReplayableIndex?.() ?? 0) - 1;
    return this.#policy.isDue(applies.appliedIndex, applies.appliedBytes, nowMs, leastIndex);
  }

  #sync(syncState: () => Promise<void>, nowMs: number): void {
    const { appliedIndex, appliedBytes } = this.#parts.applies;
    this.#isBuilding = true;
    this.#policy.taken(appliedIndex, appliedBytes, nowMs);
    syncState().then(
      () => {
        this.#isBuilding = false;
        this.#syncedIndex = appliedIndex;
      },
      () => this.close(),
    );
  }

  #build(nowMs: number): void {
    const { applies, catalog, clock, groupId, logger, takeState } = this.#parts;
    if (applies.appliedIndex === 0) {
      this.expire(nowMs, "no entry has been applied yet");
      return;
    }
    if (this.#isBuilding || takeState === null) {
      return;
    }
    if (applies.isSuspended) {
      // With long entries in a row, no tick may fall between two of them.
      applies.beforeNextEntry = () => {
        if (!this.#isClosed) {
          this.onTick(clock.nowMs());
        }
      };
      return;
    }
    if (this.#announce()) {
      return;
    }
    this.#isBuilding = true;
    this.#isWanted = false;
    const meta = this.#describe();
    if (this.#parts.syncState === undefined) {
      this.#isOverdue ||= this.#isDue(nowMs);
      this.#policy.taken(meta.index, applies.appliedBytes, nowMs);
    }
    const waiters = this.#waiters;
    this.#waiters = [];
    const begin = (): EnvelopeSource =>
      new EnvelopeSource(this.#parts.sessions.encode(), takeState(applies.level), applies.level);
    buildSnapshot(catalog.store, meta, begin, {
      clock,
      isAwaited: waiters.length > 0,
      isWanted: () => !this.#isClosed,
      appliedBytes: () => applies.appliedBytes,
      mayEnd: () => this.#untilDurable(meta.index),
    }).then(
      (finished) => {
        this.#isBuilding = false;
        if (finished === null) {
          waiters.forEach((waiter) => waiter.reject(this.#stopped()));
          return;
        }
        this.#isOverdue &&= this.#parts.syncState !== undefined;
        this.#failures = 0;
        this.#retryAtMs = -Infinity;
        const { id, index, byteLength } = finished;
        logger.info({ groupId, id, index, byteLength }, "snapshot taken");
        this.#keep(finished);
        waiters.forEach((waiter) => waiter.resolve(finished));
      },
      (error: unknown) => {
        this.#isBuilding = false;
        const failures = ++this.#failures;
        this.#retryAtMs = clock.nowMs() + backoffMs(failures, FIRST_RETRY_MS, MAX_RETRY_MS);
        // Log the first, second, fourth, eighth failure and so on.
        if ((failures & (failures - 1)) === 0) {
          logger.error({ groupId, failures, err: error }, "failed to take a snapshot");
        }
        this.#events.onBuilt();
        const fault = { code: "DT_RAFT_SNAPSHOT_FAILED", groupId } as const;
        waiters.forEach((waiter) => waiter.reject(new RaftError(fault, { cause: error })));
      },
    );
    if (this.#isAnnounced) {
      this.#isAnnounced = false;
      // The followers may be taking a snapshot at the same index.
      void this.#parts.inspector.postponeElections(clock.nowMs() - nowMs);
    }
  }

  /** Postpones elections if this node leads and the build may block it. Returns true if the build must wait for that. */
  #announce(): boolean {
    const { core, inspector, stateMachine } = this.#parts;
    const isDue = !this.#isAnnounced && core.role === Role.leader;
    const ms = isDue ? (stateMachine.snapshotPauseMs?.() ?? 0) : 0;
    if (ms > 0) {
      this.#isBuilding = true;
      void inspector.postponeElections(ms).then(() => {
        this.#isBuilding = false;
        this.#isAnnounced = true;
        this.#isWanted = true;
      });
    }
    return ms > 0;
  }

  /**
   * After a crash, a log that ends before the newest snapshot is reset. A state machine whose data is
   * the log would lose all of it, so its snapshots must not be ahead of the durable log.
   */
  #untilDurable(index: number): Promise<void> {
    const { core, firstRetainedIndex } = this.#parts;
    if (this.#isClosed || firstRetainedIndex() === Infinity || index <= core.durableIndex) {
      return Promise.resolve();
    }
    return new Promise((end) => {
      this.#early = { index, end };
    });
  }

  #endEarly(): void {
    this.#early?.end();
    this.#early = null;
  }

  #describe(): Omit<SnapshotMeta, "byteLength"> {
    const { applies, core } = this.#parts;
    const { appliedIndex: index, appliedTerm: term, appliedChain: chain } = applies;
    return {
      id: `${index}-${chain.toString(16).padStart(8, "0")}-${core.id}`,
      index,
      term,
      chain,
      timestampMs: applies.timestampMs,
      ...membershipOf(core.configurationAt(index)),
    };
  }

  #keep(meta: SnapshotMeta): void {
    if (!this.#isClosed) {
      this.#parts.catalog.add(meta);
      this.#retain();
      this.#dropHead();
      this.#events.onBuilt();
    }
  }

  #retain(): void {
    const { catalog, core, firstRetainedIndex, log, options } = this.#parts;
    this.#firstRetained = firstRetainedIndex();
    catalog.retain(options.snapshotKeep, this.#firstRetained, core.firstIndex - 1, log);
  }

  /**
   * Compacts the log up to the oldest snapshot, but only entries that are applied and durable.
   * Applying can run ahead of the disk, which may still hold other entries at those indexes.
   */
  #dropHead(): void {
    const { applies, catalog, core, log, syncState } = this.#parts;
    const oldest = syncState === undefined ? (catalog.oldest?.index ?? 0) : this.#syncedIndex;
    if (oldest >= this.#firstRetained) {
      return;
    }
    const done = Math.min(core.durableIndex, applies.appliedIndex);
    // Keep no tail for a state machine with its own retention, because the entries before it are no longer wanted.
    const tail = this.#firstRetained === Infinity ? this.#tailEntries() : 0;
    const wanted = Math.min(oldest, done) + 1 - tail;
    if (wanted <= this.#headIndex || core.isStateMissing) {
      return;
    }
    const first = Math.min(wanted, this.#events.firstNeeded());
    if (first > this.#headIndex) {
      this.#headIndex = first;
      log.dropHead(first);
      if (syncState !== undefined) {
        // No follower can continue from an older snapshot, and the store does not need it.
        catalog.retain(Infinity, Infinity, first - 1);
      }
    }
  }

  #tailEntries(): number {
    const { applies, options } = this.#parts;
    const { appliedBytes, appliedEntries } = applies;
    const fitting =
      appliedBytes === 0 ? Infinity : (options.snapshotTailBytes * appliedEntries) / appliedBytes;
    return Math.min(options.snapshotTailEntries, Math.floor(fitting));
  }

  #stopped(): RaftError {
    const { groupId } = this.#parts;
    return new RaftError({ code: "DT_RAFT_GROUP_STOPPED", groupId, taken: false });
  }
}

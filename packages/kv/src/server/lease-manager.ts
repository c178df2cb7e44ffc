import { ByteWriter } from "@dt/codec";
import type { Proposal } from "@dt/raft";
import { encodeNotes, LeaseAction, maxNotes, type LeaseNote } from "../command/lease.ts";
import type { KvResult } from "../state-machine.ts";
import type { Lease } from "../store/leases.ts";
import type { Tree } from "../store/tree.ts";
import type { GroupHandle } from "./group-handle.ts";

/** The interval between expiry checks. A lease may outlive its TTL by this much. */
const CHECK_INTERVAL_MS = 500;
/** A check that is this late means that the process stalled, and renewals may be waiting unread. */
const PAUSE_MS = 250;
/** Only leases with at least this TTL have their remaining time checkpointed in the log for the next leader. */
const CHECKPOINT_MIN_TTL_MS = 120_000;
const CHECKPOINT_STEP_MS = 60_000;

/**
 * Runs on the leader and expires leases by proposing log entries. Renewals are kept in memory. A new leader
 * gives each lease its last checkpointed remaining time, or its full TTL, so no lease expires early.
 */
export class LeaseManager {
  readonly #group: GroupHandle;
  readonly #tree: Tree;
  /** The entry kind for this tree's leases. */
  readonly #entryKind: number;
  readonly #now: () => number;
  readonly #writer = new ByteWriter(0);
  /** The term in which this node manages the leases, or 0. */
  #term = 0;
  #isConfirming = false;
  /** When the next check is due. */
  #plannedMs = Infinity;
  #timer: NodeJS.Timeout | null = null;
  /** Renewals that wait for an in-flight checkpoint. */
  readonly #afterCheckpoint: (() => void)[] = [];

  constructor(
    group: GroupHandle,
    tree: Tree,
    entryKind: number,
    now: () => number = () => performance.now(),
  ) {
    this.#group = group;
    this.#tree = tree;
    this.#entryKind = entryKind;
    this.#now = now;
    tree.leases.onFirst = () => this.#schedule();
    // Leases may already have been restored from a snapshot.
    this.#schedule();
  }

  /** Checks all leases for expiry. */
  look(): void {
    const nowMs = this.#now();
    const lateMs = nowMs - this.#plannedMs;
    const term = this.#leadingTerm();
    if (term !== this.#term) {
      this.#term = 0;
      this.#confirmLeadership();
    } else if (term !== 0) {
      if (lateMs > PAUSE_MS) {
        this.#postpone(lateMs);
      }
      this.#decide(nowMs);
    }
    this.#schedule();
  }

  /**
   * Resets the TTL of the leases, counted from `sinceMs`. Call it only when a linearizable read can
   * be served, which proves leadership. `done` receives the remaining time of each lease, or 0 for
   * an unknown one, once the renewal would survive a failover.
   */
  renew(
    ids: readonly bigint[],
    sinceMs: number,
    done: Pick<Proposal<readonly number[]>, "succeed" | "fail">,
  ): void {
    this.#lead();
    const noted: Lease[] = [];
    const remaining = ids.map((id) => {
      const lease = this.#tree.leases.find(id);
      if (lease === null || lease.isEnding || !lease.isRenewable) {
        return 0;
      }
      lease.deadlineMs = Math.max(this.#deadlineOf(lease), sinceMs + lease.ttlMs);
      if (lease.remainingMs < lease.ttlMs || lease.isNoting) {
        noted.push(lease);
      }
      return lease.ttlMs;
    });
    if (noted.length === 0) {
      done.succeed(remaining, 0);
      return;
    }
    // Reset the checkpoint, or the next leader would use its shorter remaining time.
    const note = (): void => {
      if (noted.some(({ isNoting }) => isNoting)) {
        // The in-flight checkpoint will change their generation.
        this.#afterCheckpoint.push(note);
        return;
      }
      const notes = noted.map(({ id, generation, ttlMs }) => ({
        id,
        generation,
        remainingMs: ttlMs,
      }));
      this.#propose(LeaseAction.note, notes, {
        succeed: (_result, index) => done.succeed(remaining, index),
        fail: (error) => done.fail(error),
      });
    };
    note();
  }

  /** Postpones the expiry of leases whose renewal has arrived, but waits for earlier entries to be applied. */
  extend(ids: readonly bigint[], sinceMs: number): void {
    for (const id of this.#term === 0 ? [] : ids) {
      const lease = this.#tree.leases.find(id);
      if (lease?.isRenewable === true) {
        lease.deadlineMs = Math.max(this.#deadlineOf(lease), sinceMs + lease.ttlMs);
      }
    }
  }

  /** Returns the remaining time of a lease by the clock of this node, which must be the leader. */
  remainingMs(lease: Lease): number {
    this.#lead();
    return Math.max(0, Math.min(lease.ttlMs, Math.floor(this.#deadlineOf(lease) - this.#now())));
  }

  #schedule(): void {
    const isOver = (this.#group.stopped ?? null) !== null || this.#tree.leases.size === 0;
    this.#plannedMs = isOver ? Infinity : this.#now() + CHECK_INTERVAL_MS;
    if (this.#timer !== null) {
      clearTimeout(this.#timer);
    }
    this.#timer = isOver ? null : setTimeout(() => this.look(), CHECK_INTERVAL_MS).unref();
  }

  #leadingTerm(): number {
    const { role, term = 0 } = this.#group.status?.() ?? {};
    return role === "leader" ? term : 0;
  }

  /** Starts managing leases once all entries committed in earlier terms are applied. */
  #confirmLeadership(): void {
    if (this.#isConfirming || this.#leadingTerm() === 0) {
      return;
    }
    this.#isConfirming = true;
    this.#group.read({
      ready: () => {
        this.#isConfirming = false;
        this.#lead();
      },
      fail: () => {
        this.#isConfirming = false;
      },
    });
  }

  #lead(): void {
    const term = this.#leadingTerm();
    if (term !== this.#term) {
      this.#term = term;
      for (const lease of this.#tree.leases.all()) {
        lease.deadlineMs = 0;
        lease.isEnding = false;
        lease.isNoting = false;
      }
    }
  }

  /** Returns the deadline. For a lease granted or inherited since the last check, the countdown starts now. */
  #deadlineOf(lease: Lease): number {
    if (lease.deadlineMs === 0) {
      lease.deadlineMs = this.#now() + lease.remainingMs;
    }
    return lease.deadlineMs;
  }

  #postpone(ms: number): void {
    for (const lease of this.#tree.leases.all()) {
      lease.deadlineMs = this.#deadlineOf(lease) + ms;
    }
  }

  #decide(nowMs: number): void {
    const limit = maxNotes(this.#group.options?.maxEntryBytes ?? Infinity);
    const ended: LeaseNote[] = [];
    const silent: Lease[] = [];
    const notes: LeaseNote[] = [];
    for (const lease of this.#tree.leases.all()) {
      const { id, generation, ttlMs } = lease;
      const remainingMs = Math.max(0, Math.floor(this.#deadlineOf(lease) - nowMs));
      if (lease.isEnding) {
        continue;
      }
      if (remainingMs === 0) {
        ended.push({ id, generation, remainingMs });
      } else if (
        !lease.isNoting &&
        silent.length < limit &&
        ttlMs >= CHECKPOINT_MIN_TTL_MS &&
        remainingMs < ttlMs / 2 &&
        lease.remainingMs - remainingMs >= CHECKPOINT_STEP_MS
      ) {
        silent.push(lease);
        notes.push({ id, generation, remainingMs });
      }
    }
    this.#end(ended.slice(0, limit));
    if (silent.length > 0) {
      const mark = (isNoting: boolean): void =>
        silent.forEach((lease) => (lease.isNoting = isNoting));
      mark(true);
      const end = (): void => {
        mark(false);
        this.#afterCheckpoint.splice(0).forEach((note) => note());
      };
      this.#propose(LeaseAction.note, notes, { succeed: end, fail: end });
    }
  }

  #end(notes: readonly LeaseNote[]): void {
    if (notes.length === 0) {
      return;
    }
    const leases = notes.flatMap(({ id }) => this.#tree.leases.find(id) ?? []);
    const mark = (isEnding: boolean): void => {
      for (const lease of leases) {
        lease.isEnding = isEnding;
      }
    };
    mark(true);
    // If a lease survives this entry, it changed in the meantime or this node lost leadership.
    this.#propose(LeaseAction.expire, notes, {
      succeed: () => mark(false),
      fail: () => mark(false),
    });
  }

  #propose(
    action: typeof LeaseAction.expire | typeof LeaseAction.note,
    notes: readonly LeaseNote[],
    proposal: Proposal<KvResult>,
  ): void {
    const writer = this.#writer;
    writer.reset();
    encodeNotes(writer, action, this.#term, notes);
    this.#group.propose(this.#entryKind, writer.buf, 0, writer.pos, proposal);
  }
}

import { ByteWriter } from "@dt/codec";
import type { Proposal } from "@dt/raft";
import { encodeNotes, LeaseAction, maxNotes, type LeaseNote } from "../command/lease.ts";
import type { KvResult } from "../state-machine.ts";
import type { Lease } from "../store/leases.ts";
import type { Tree } from "../store/tree.ts";
import type { GroupHandle } from "./group-handle.ts";

/** Time between two looks, at most; a lease may live longer by so much. */
const LOOK_MS = 500;
/** A look that comes later by this means that the process stood still, and that renewals may wait unread. */
const PAUSE_MS = 250;
/** For a new leader only leases that live so long need a note of how long they have been silent. */
const NOTED_TTL_MS = 120_000;
const NOTE_STEP_MS = 60_000;

/**
 * Decides, on the node that leads, when leases end; the log carries it out. Renewals stay in memory. A new leader gives every
 * lease what the log noted last, or its whole time, so that none ends early.
 */
export class LeaseManager {
  readonly #group: GroupHandle;
  readonly #tree: Tree;
  /** Of the entries about leases of this tree. */
  readonly #entryKind: number;
  readonly #now: () => number;
  readonly #writer = new ByteWriter();
  /** The term in which this node decides; 0 when it does not. */
  #term = 0;
  #isAsking = false;
  /** When the next look was to be. */
  #plannedMs = Infinity;
  #timer: NodeJS.Timeout | null = null;
  /** Renewals of leases that are being noted. */
  readonly #afterNotes: (() => void)[] = [];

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
    // Those of a snapshot may be there already.
    this.#schedule();
  }

  /** Looks at all leases. */
  look(): void {
    const nowMs = this.#now();
    const lateMs = nowMs - this.#plannedMs;
    const term = this.#leadingTerm();
    if (term !== this.#term) {
      this.#term = 0;
      this.#ask();
    } else if (term !== 0) {
      if (lateMs > PAUSE_MS) {
        this.#postpone(lateMs);
      }
      this.#decide(nowMs);
    }
    this.#schedule();
  }

  /**
   * Gives leases their whole time again, counted from `sinceMs`. Called when a linearizable read may be served, so this node
   * leads. `done` gets what is left of each, 0 for one that is not there, when it is safe to tell.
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
      if (lease === null || lease.isEnding) {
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
    // The next leader would go by the note of how little was left.
    const note = (): void => {
      if (noted.some(({ isNoting }) => isNoting)) {
        // The note that is on its way gives them another generation.
        this.#afterNotes.push(note);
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

  /** What is left of a lease by the clock of this node, which leads. */
  remainingMs(lease: Lease): number {
    this.#lead();
    return Math.max(0, Math.min(lease.ttlMs, Math.floor(this.#deadlineOf(lease) - this.#now())));
  }

  #schedule(): void {
    const isOver = (this.#group.stopped ?? null) !== null || this.#tree.leases.size === 0;
    this.#plannedMs = isOver ? Infinity : this.#now() + LOOK_MS;
    if (this.#timer !== null) {
      clearTimeout(this.#timer);
    }
    this.#timer = isOver ? null : setTimeout(() => this.look(), LOOK_MS).unref();
  }

  #leadingTerm(): number {
    const { role, term = 0 } = this.#group.status?.() ?? {};
    return role === "leader" ? term : 0;
  }

  /** Begins to decide when everything that was committed in earlier terms is applied. */
  #ask(): void {
    if (this.#isAsking || this.#leadingTerm() === 0) {
      return;
    }
    this.#isAsking = true;
    this.#group.read({
      ready: () => {
        this.#isAsking = false;
        this.#lead();
      },
      fail: () => {
        this.#isAsking = false;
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

  /** Of one that was granted, or taken over, since the last look: it begins now. */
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
        ttlMs >= NOTED_TTL_MS &&
        remainingMs < ttlMs / 2 &&
        lease.remainingMs - remainingMs >= NOTE_STEP_MS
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
        this.#afterNotes.splice(0).forEach((note) => note());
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
    // One that is still there afterwards has changed meanwhile, or this node has lost its leadership.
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

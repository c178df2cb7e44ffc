import type { RaftError } from "../errors.ts";
import type { EntryCursor } from "./pipeline/entry-cursor.ts";
import type { SessionKey } from "../entry/session-prefix.ts";

/**
 * What a group replicates. Every replica gets the same entries in the same order and must end in the same
 * state: no clock, no random source, nothing of the process in here.
 *
 * @typeParam R what a write is answered with on the leader
 */
export interface StateMachine<R = unknown> {
  /**
   * Applies committed entries in index order. Pushes exactly one result per entry to `results`; a rejection
   * (a failed compare, a missing key) is a result too. Bytes of the cursor are valid during the call: copy
   * what is kept. An exception stops the group, because replicas would part otherwise.
   */
  applyBatch(entries: EntryCursor, results: R[]): void;

  /**
   * Whether an entry with this `bizType` can be applied while the group works at `level`. Where it cannot, a leader
   * refuses to append one with DT_RAFT_ENTRY_UNKNOWN, and a replica that meets one stops instead of parting from the
   * others: an earlier version in the middle of an upgrade. Asked from level 1 on. Default: every one can.
   */
  accepts?(bizType: number, level: number): boolean;

  /**
   * The state as it is now, to be read while entries go on being applied: whatever is applied later
   * does not show in it. Returns at once. One at a time. Without it the group takes no snapshots and
   * its log is never cut. `level` is that of the group: every member that gets the snapshot knows it.
   */
  takeSnapshot?(level: number): SnapshotSource;

  /**
   * Replaces the state by what `takeSnapshot` gave, on this member or another one; the chunks are
   * cut differently. Rejects, with the state as it was, when the bytes make no sense or `chunks` throws.
   * `level` is the one that `takeSnapshot` got.
   */
  restoreSnapshot?(chunks: AsyncIterable<Buffer>, level: number): Promise<void>;

  /**
   * `restoreSnapshot` copies what it keeps of a chunk before it asks for the next one. Their memory is then used again, which
   * spares a large state most of the garbage of a restart. Default false.
   */
  readonly copiesChunks?: boolean;

  /**
   * The first entry that has to stay in the log, for a state machine whose log is the data. Without it, a snapshot stands for
   * what is before it. With it, the log and the snapshots reach back to this entry on every member, also on a new one, and
   * what is before may go. It must come from what was applied, so that all members say the same, and never goes back.
   * Called often.
   */
  firstRetainedIndex?(): number;

  /**
   * Somebody waits at this member for what is applied, such as who watches it: the leader tells it of each commit at once,
   * and not with the next heartbeat. Asked often. Default false.
   */
  readonly isAwaited?: boolean;

  /**
   * The disk of this member is to keep the space that it has left: the leader hears it with the next heartbeat, and its
   * `RaftGroup.lacksSpace` says so. What comes of it is for the program to decide. Asked often. Default false.
   */
  readonly lacksSpace?: boolean;

  /** Both of `KeptResults`, or none. */
  encodeResult?(result: R): Buffer;
  decodeResult?(bytes: Buffer): R;
}

/**
 * A state machine whose results can be kept: then its group has sessions, in which a write that is repeated is
 * applied once and answered with its first result.
 */
export interface KeptResults<R> {
  /** The bytes of a result, kept from then on; small ones, all sessions together keep 16 MiB. */
  encodeResult(result: R): Buffer;
  /** Gets what `encodeResult` of this or an earlier version gave. */
  decodeResult(bytes: Buffer): R;
}

/** A state that is being read, piece by piece. */
export interface SnapshotSource {
  /**
   * The next bytes, about `maxBytes` of them; null at the end. Takes well under a millisecond for
   * 64 KiB, because everything else waits for it. The bytes are valid until the next call.
   */
  next(maxBytes: number): Buffer | null;
  /** Called once, at the end or when the rest is not wanted. */
  close(): void;
}

/** Who waits for a write. Exactly one of the two is called, once. */
export interface Proposal<R> {
  /**
   * The only term in which the entry may be appended, for one that was admitted by what was proposed before it. When another
   * term has begun meanwhile, it fails with DT_RAFT_NOT_LEADER. Default: whichever term takes it.
   */
  readonly onlyInTerm?: number | undefined;
  /** The entry at `index` is committed and applied. */
  succeed(result: R, index: number): void;
  /** `error.mayHaveExecuted` tells whether the entry can still be applied. */
  fail(error: RaftError): void;
}

/** Who waits for a session to be open. Exactly one of the two is called, once. */
export interface SessionWaiter {
  succeed(key: SessionKey): void;
  /** `error.mayHaveExecuted`: a session may be open that nobody uses, and that is forgotten in time. */
  fail(error: RaftError): void;
}

/** What a stale read stands on. */
export interface Freshness {
  /** The state machine holds everything up to here. */
  readonly appliedIndex: number;
  /**
   * Milliseconds since this node held everything that was committed, as far as it was told; Infinity when it never
   * heard a leader.
   */
  readonly ageMs: number;
}

/** Who waits for a linearizable read. Exactly one of the two is called, once. */
export interface ReadWaiter {
  /** The state machine now reflects every write acknowledged before the read began. Read it in this call. */
  ready(): void;
  fail(error: RaftError): void;
}

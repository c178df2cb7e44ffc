import type { SessionCallId, SessionKey, SessionOpening } from "../../entry/session-prefix.ts";
import { EnvelopeFault } from "../snapshots/envelope.ts";
import { type OwnerShare, OwnerShares } from "./owner-shares.ts";
import { SessionClock } from "./session-clock.ts";
import {
  type DecodedSession,
  decodeSessions,
  encodeSessions,
  type LogTime,
} from "./session-codec.ts";
import { MARK, type Session } from "./session.ts";

/** Limits of a group's sessions. They determine eviction on every replica, so they must be constants, not options. */
export const SESSION_LIMITS = {
  /** Above this, the owner with the most sessions loses its least recently used one. */
  maxSessions: 10_000,
  /** Maximum number of calls in a session, counted from its oldest unacknowledged one. */
  window: 1024,
  /**
   * Maximum total size of stored results, counting `resultOverheadBytes` for each. Above this, the owner with
   * the most bytes loses its least recently used session. A single session may exceed the limit.
   */
  maxResultBytes: 16 << 20,
  resultOverheadBytes: 64,
  /** A session expires after this much idle time, measured by entry timestamps. */
  expiryMs: 3_600_000,
  /** From feature level 1 on, caps each step between timestamps, so that a clock jump does not expire sessions. */
  maxStepMs: 60_000,
} as const;

export type SessionLimits = { readonly [K in keyof typeof SESSION_LIMITS]: number };

/** How to handle a session call. */
export const Admission = {
  /** Apply it, then `remember` its result. */
  apply: "apply",
  /** It was already applied, and its result is stored. */
  repeated: "repeated",
  /** An earlier attempt has left only a mark, so it may have been applied. */
  marked: "marked",
  /** The session is unknown or expired, or the secret is wrong. The client is not told which. */
  expired: "expired",
  /** The client has already acknowledged the response. */
  answered: "answered",
  /** It is too far ahead of the session's oldest unacknowledged call. */
  beyondWindow: "beyondWindow",
} as const;
export type Admission = (typeof Admission)[keyof typeof Admission];

/**
 * A group's sessions and their results, part of the replicated state. Only log entries change the table and only their
 * timestamps expire sessions, so it is identical on all replicas. When a limit is exceeded, the largest owner loses its
 * least recently used session. A client that keeps opening sessions therefore evicts only its own.
 */
export class SessionTable {
  readonly #limits: SessionLimits;
  readonly #sessions = new Map<number, Session>();
  readonly #shares = new OwnerShares();
  readonly clock: SessionClock;
  #resultBytes = 0;
  /** If set, collects the ids of the sessions that are opened, used or removed, most recent last. */
  changed: Set<number> | null = null;

  constructor(limits: SessionLimits = SESSION_LIMITS) {
    this.#limits = limits;
    this.clock = new SessionClock(limits.maxStepMs);
  }

  get size(): number {
    return this.#sessions.size;
  }

  get resultBytes(): number {
    return this.#resultBytes;
  }

  /** Opens a session for the entry at `index`. */
  open({ secret, owner }: SessionOpening, index: number, timestampMs: number): void {
    this.#forgetUnused(timestampMs);
    const usedMs = this.clock.logMs;
    this.#add({
      id: index,
      secret,
      owner,
      usedMs,
      answered: 1,
      results: new Map(),
      checksums: new Map(),
    });
    if (this.#sessions.size > this.#limits.maxSessions) {
      this.#forgetOneOfMost();
    }
  }

  find(id: number): Session | null {
    return this.#sessions.get(id) ?? null;
  }

  /** Whether the session is open and the secret matches. */
  holds({ session, secret }: SessionKey): boolean {
    return this.#sessions.get(session)?.secret === secret;
  }

  /** Decides how to handle a call. A call with a wrong secret does not change the session. */
  admit(call: SessionCallId, timestampMs: number, replacesMark: boolean = false): Admission {
    this.#forgetUnused(timestampMs);
    const session = this.#sessions.get(call.session);
    if (session === undefined || session.secret !== call.secret) {
      return Admission.expired;
    }
    this.#use(session);
    this.#forgetBelow(session, call.answered);
    if (call.sequence < session.answered) {
      return Admission.answered;
    }
    if (call.sequence >= session.answered + this.#limits.window) {
      return Admission.beyondWindow;
    }
    if (session.results.get(call.sequence) === MARK) {
      if (!replacesMark) {
        return Admission.marked;
      }
      this.#discard(session, call.sequence, MARK);
    }
    if (session.results.has(call.sequence)) {
      return Admission.repeated;
    }
    return Admission.apply;
  }

  /**
   * Stores the result of the most recently admitted call. Must be called before the next entry,
   * because eviction depends on the result and must not depend on batching.
   */
  remember(call: SessionCallId, result: Buffer, checksum: number | null = null): void {
    const session = this.#sessions.get(call.session);
    if (session !== undefined) {
      this.#store(session, call.sequence, result);
      if (checksum !== null) {
        session.checksums.set(call.sequence, checksum);
      }
      this.#makeRoom(session);
    }
  }

  /** Records that a call without a result may be applied by another entry. */
  mark(call: SessionCallId, timestampMs: number): void {
    if (this.admit(call, timestampMs) === Admission.apply) {
      this.remember(call, MARK);
    }
  }

  isMarked(call: SessionCallId): boolean {
    return this.#sessions.get(call.session)?.results.get(call.sequence) === MARK;
  }

  /** Whether the client has acknowledged the call's response, or has given up on it. */
  isAnswered(call: SessionCallId): boolean {
    return this.holds(call) && call.sequence < (this.#sessions.get(call.session)?.answered ?? 0);
  }

  /** Returns the stored result of a call, or null. */
  resultOf(call: SessionCallId): Buffer | null {
    const result = this.#sessions.get(call.session)?.results.get(call.sequence);
    return result === undefined || result === MARK ? null : result;
  }

  /** Returns the checksum of the entry that gave the stored result, or null. */
  checksumOf(call: SessionCallId): number | null {
    return this.#sessions.get(call.session)?.checksums.get(call.sequence) ?? null;
  }

  encode(): Buffer {
    return encodeSessions(this.clock, this.#sessions, this.#resultBytes);
  }

  /** Throws an `EnvelopeFault` for malformed input. An empty buffer yields an empty table. */
  static decode(bytes: Buffer, limits: SessionLimits = SESSION_LIMITS): SessionTable {
    const table = new SessionTable(limits);
    if (bytes.length > 0) {
      try {
        const decoded = decodeSessions(bytes);
        table.fill(decoded, decoded.sessions);
      } catch (error) {
        throw new EnvelopeFault("malformed session table", { cause: error });
      }
    }
    return table;
  }

  /** Replaces this state with that of `other`, which must not be used afterwards. */
  takeOver(other: SessionTable): void {
    for (const id of this.#sessions.keys()) {
      this.#touch(id);
    }
    this.#sessions.clear();
    for (const [id, session] of other.#sessions) {
      this.#sessions.set(id, session);
      this.#touch(id);
    }
    this.#shares.takeOver(other.#shares);
    this.clock.set(other.clock);
    this.#resultBytes = other.#resultBytes;
  }

  clear(): void {
    this.takeOver(new SessionTable(this.#limits));
  }

  /** Fills an empty table. The least recently used session comes first. */
  fill(clock: LogTime, sessions: readonly DecodedSession[]): void {
    this.clock.set(clock);
    for (const { results, ...decoded } of sessions) {
      const session = this.#add({ ...decoded, results: new Map() });
      for (const [sequence, result] of results) {
        this.#store(session, sequence, result);
      }
    }
  }

  #add({ owner, ...rest }: DecodedSession): Session {
    const session: Session = { ...rest, share: this.#shares.open(owner) };
    this.#sessions.set(session.id, session);
    this.#touch(session.id);
    return session;
  }

  #touch(id: number): void {
    this.changed?.delete(id);
    this.changed?.add(id);
  }

  #forgetUnused(timestampMs: number): void {
    this.clock.passTo(timestampMs);
    for (const session of this.#sessions.values()) {
      if (session.usedMs + this.#limits.expiryMs >= this.clock.logMs) {
        return;
      }
      this.#forget(session);
    }
  }

  #use(session: Session): void {
    this.#touch(session.id);
    session.usedMs = this.clock.logMs;
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
  }

  #makeRoom(used: Session): void {
    while (this.#resultBytes > this.#limits.maxResultBytes) {
      const most = this.#shares.mostResultBytes;
      const victim = this.#oldest(
        ({ share, results }) => share.resultBytes === most && results.size > 0,
      );
      if (victim === undefined || victim === used) {
        return;
      }
      this.#forget(victim);
    }
  }

  #forgetOneOfMost(): void {
    const most = this.#shares.mostSessions;
    const victim = this.#oldest(({ share }) => share.sessions === most);
    if (victim !== undefined) {
      this.#forget(victim);
    }
  }

  /** Returns the least recently used session that matches. */
  #oldest(isMeant: (session: Session) => boolean): Session | undefined {
    for (const session of this.#sessions.values()) {
      if (isMeant(session)) {
        return session;
      }
    }
    return undefined;
  }

  #forget(session: Session): void {
    for (const result of session.results.values()) {
      this.#count(session.share, -this.#sizeOf(result));
    }
    this.#touch(session.id);
    this.#shares.close(session.share);
    this.#sessions.delete(session.id);
  }

  #forgetBelow(session: Session, responded: number): void {
    if (responded <= session.answered) {
      return;
    }
    session.answered = responded;
    for (const [sequence, result] of session.results) {
      if (sequence < responded) {
        this.#discard(session, sequence, result);
      }
    }
  }

  #discard(session: Session, sequence: number, result: Buffer): void {
    session.results.delete(sequence);
    session.checksums.delete(sequence);
    this.#count(session.share, -this.#sizeOf(result));
  }

  #store(session: Session, sequence: number, result: Buffer): void {
    const before = session.results.get(sequence);
    if (before !== undefined) {
      this.#count(session.share, -this.#sizeOf(before));
    }
    session.results.set(sequence, result);
    this.#count(session.share, this.#sizeOf(result));
  }

  #count(share: OwnerShare, bytes: number): void {
    share.resultBytes += bytes;
    this.#resultBytes += bytes;
  }

  #sizeOf(result: Buffer): number {
    return result.length + this.#limits.resultOverheadBytes;
  }
}

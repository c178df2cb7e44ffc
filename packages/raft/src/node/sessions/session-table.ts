import type { SessionCallId, SessionKey, SessionOpening } from "../../entry/session-prefix.ts";
import { EnvelopeFault } from "../snapshots/envelope.ts";
import { type OwnerShare, OwnerShares } from "./owner-shares.ts";
import { SessionClock } from "./session-clock.ts";
import { type DecodedSession, decodeSessions, encodeSessions } from "./session-codec.ts";
import type { Session } from "./session.ts";

/**
 * Limits of the sessions of a group. Every member decides by them what is forgotten, so they are part
 * of what is replicated: constants, not options.
 */
export const SESSION_LIMITS = {
  /** Beyond it the owner of most sessions loses the one that it used least recently. */
  maxSessions: 10_000,
  /** Calls of one session from its oldest unanswered one on. */
  window: 1024,
  /**
   * Bytes of all remembered results, each counted with `resultOverheadBytes`; beyond it, the owner of most of them
   * loses the session that it used least recently. One session alone may have more.
   */
  maxResultBytes: 16 << 20,
  resultOverheadBytes: 64,
  /** A session that was not used for so long, by the leaders' clocks in the log, is forgotten. */
  expiryMs: 3_600_000,
  /** From level 1 on, a step between two timestamps counts for no more: clocks leap, and then no session is older. */
  maxStepMs: 60_000,
} as const;

export type SessionLimits = { readonly [K in keyof typeof SESSION_LIMITS]: number };

/** What is to become of a call. */
export const Admission = {
  /** Hand it to the state machine, then `remember` its result. */
  apply: "apply",
  /** It was applied before: its result is remembered. */
  repeated: "repeated",
  /** The session is not known, or not any more, or the secret is not its own: nobody is told which. */
  expired: "expired",
  /** The client has said that it has the answer already. */
  answered: "answered",
  /** Too far ahead of the session's oldest unanswered call. */
  beyondWindow: "beyondWindow",
} as const;
export type Admission = (typeof Admission)[keyof typeof Admission];

/**
 * What the sessions of a group have done: part of the replicated state. It is changed only by entries,
 * in their order, and forgets by their timestamps, so all members hold the same. Sessions are kept in the order
 * of their last use. Where there are too many, or too much to remember, whoever has most of it loses what it has used
 * least recently: a client that opens sessions without end pushes out its own.
 */
export class SessionTable {
  readonly #limits: SessionLimits;
  readonly #sessions = new Map<number, Session>();
  readonly #shares = new OwnerShares();
  readonly clock: SessionClock;
  #resultBytes = 0;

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

  /** An entry at `index` opens a session. */
  open({ secret, owner }: SessionOpening, index: number, timestampMs: number): void {
    this.#forgetUnused(timestampMs);
    const usedMs = this.clock.logMs;
    this.#add({ id: index, secret, owner, usedMs, answered: 1, results: new Map() });
    if (this.#sessions.size > this.#limits.maxSessions) {
      this.#forgetOneOfMost();
    }
  }

  /** Whether the session is open, and the secret its own. */
  holds({ session, secret }: SessionKey): boolean {
    return this.#sessions.get(session)?.secret === secret;
  }

  /** Looks at a call. One with a wrong secret changes nothing of the session. */
  admit(call: SessionCallId, timestampMs: number): Admission {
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
    if (session.results.has(call.sequence)) {
      return Admission.repeated;
    }
    return Admission.apply;
  }

  /**
   * The result of the call that was admitted last, before another entry is looked at: what is forgotten depends
   * on it, and must not depend on how entries are batched.
   */
  remember(call: SessionCallId, result: Buffer): void {
    const session = this.#sessions.get(call.session);
    if (session !== undefined) {
      this.#store(session, call.sequence, result);
      this.#makeRoom(session);
    }
  }

  /** The result of a call that was applied before, else null. */
  resultOf(call: SessionCallId): Buffer | null {
    return this.#sessions.get(call.session)?.results.get(call.sequence) ?? null;
  }

  encode(): Buffer {
    return encodeSessions(this.clock, this.#sessions, this.#resultBytes);
  }

  /** Throws an `EnvelopeFault` for bytes that are none of `encode`. No bytes at all are an empty table. */
  static decode(bytes: Buffer, limits: SessionLimits = SESSION_LIMITS): SessionTable {
    const table = new SessionTable(limits);
    if (bytes.length > 0) {
      try {
        table.#read(bytes);
      } catch (error) {
        throw new EnvelopeFault("the sessions make no sense", { cause: error });
      }
    }
    return table;
  }

  /** Becomes what `other` is; `other` must not be used any more. */
  takeOver(other: SessionTable): void {
    this.#sessions.clear();
    for (const [id, session] of other.#sessions) {
      this.#sessions.set(id, session);
    }
    this.#shares.takeOver(other.#shares);
    this.clock.set(other.clock);
    this.#resultBytes = other.#resultBytes;
  }

  #read(bytes: Buffer): void {
    const { sessions, ...clock } = decodeSessions(bytes);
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
    return session;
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

  /** The one used least recently. */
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
    this.#shares.close(session.share);
    this.#sessions.delete(session.id);
  }

  #forgetBelow(session: Session, answered: number): void {
    if (answered <= session.answered) {
      return;
    }
    session.answered = answered;
    for (const [sequence, result] of session.results) {
      if (sequence < answered) {
        session.results.delete(sequence);
        this.#count(session.share, -this.#sizeOf(result));
      }
    }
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

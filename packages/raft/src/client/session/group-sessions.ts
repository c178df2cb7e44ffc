import type { SessionCallId, SessionKey } from "../../transport/handlers/session-commands.ts";

/** Calls of one session that may be open at once; the servers' window is a little larger. */
const MAX_OPEN = 1000;

/** One session of a group as its client keeps it: numbers for calls, and which of them have answers. */
class ClientSession {
  readonly #key: SessionKey;
  #next = 1;
  /** Open calls, in the order of their numbers. */
  readonly #open = new Set<number>();

  constructor(key: SessionKey) {
    this.#key = key;
  }

  get id(): number {
    return this.#key.session;
  }

  /** The next call must wait for answers. */
  get isFull(): boolean {
    const [oldest] = this.#open;
    return oldest !== undefined && this.#next - oldest >= MAX_OPEN;
  }

  begin(): SessionCallId {
    const sequence = this.#next++;
    this.#open.add(sequence);
    const [oldest = sequence] = this.#open;
    const { session, secret } = this.#key;
    return { session, secret, sequence, answered: oldest };
  }

  /** The call has its answer, or nobody waits for it any more. */
  end({ sequence }: SessionCallId): void {
    this.#open.delete(sequence);
  }
}

/** A call that has begun in a session, and has to end in it. */
export interface SessionSlot {
  readonly session: ClientSession;
  readonly id: SessionCallId;
}

interface Waiter {
  resolve(slot: SessionSlot): void;
  reject(error: unknown): void;
}

/** The session that calls to one group use: opened by the first one, replaced when it is full or forgotten. */
export class GroupSessions {
  readonly #openSession: () => Promise<SessionKey>;
  #opened: ClientSession | null = null;
  #isOpening = false;
  /** Calls that wait for a session. */
  #waiters: Waiter[] = [];

  /** `openSession` asks the group for another session. */
  constructor(openSession: () => Promise<SessionKey>) {
    this.#openSession = openSession;
  }

  /** Begins a call; null when it has to wait for a session. */
  beginNow(): SessionSlot | null {
    const session = this.#opened;
    return session?.isFull === false ? { session, id: session.begin() } : null;
  }

  /** Begins a call as soon as a session has room for it. A full one is left to its open calls. */
  begin(): Promise<SessionSlot> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.#serve();
    });
  }

  /** The group does not know the session of this call any more. */
  forget(call: SessionCallId): void {
    if (this.#opened?.id === call.session) {
      this.#opened = null;
    }
  }

  #serve(): void {
    if (this.#isOpening) {
      return;
    }
    let served = 0;
    for (const waiter of this.#waiters) {
      const slot = this.beginNow();
      if (slot === null) {
        break;
      }
      waiter.resolve(slot);
      served++;
    }
    this.#waiters = this.#waiters.slice(served);
    if (this.#waiters.length > 0) {
      this.#isOpening = true;
      void this.#open();
    }
  }

  /** Never rejects. */
  async #open(): Promise<void> {
    try {
      this.#opened = new ClientSession(await this.#openSession());
      this.#isOpening = false;
    } catch (error) {
      this.#isOpening = false;
      for (const waiter of this.#waiters.splice(0)) {
        waiter.reject(error);
      }
    }
    this.#serve();
  }
}

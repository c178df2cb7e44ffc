import type { SessionCallId, SessionKey } from "../../transport/handlers/session-commands.ts";

/** Maximum number of open calls per session. The server's window is slightly larger. */
const MAX_OPEN = 1000;

/** The client side of a session. Assigns sequence numbers and tracks which calls are still open. */
class ClientSession {
  readonly #key: SessionKey;
  #next = 1;
  /** Sequence numbers of the open calls, in ascending order. */
  readonly #open = new Set<number>();

  constructor(key: SessionKey) {
    this.#key = key;
  }

  get id(): number {
    return this.#key.session;
  }

  /** True if the next call would exceed the window. */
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

  /** Marks the call as completed or abandoned. */
  end({ sequence }: SessionCallId): void {
    this.#open.delete(sequence);
  }
}

/** A call's position in a session. The caller must release it with `session.end`. */
export interface SessionSlot {
  readonly session: ClientSession;
  readonly id: SessionCallId;
}

interface Waiter {
  resolve(slot: SessionSlot): void;
  reject(error: unknown): void;
}

/** The current session for one group. The first call opens it, and it is replaced when it is full or has expired. */
export class GroupSessions {
  readonly #openSession: () => Promise<SessionKey>;
  #opened: ClientSession | null = null;
  #isOpening = false;
  /** Calls waiting for a session. */
  #waiters: Waiter[] = [];

  /** `openSession` requests a new session from the group. */
  constructor(openSession: () => Promise<SessionKey>) {
    this.#openSession = openSession;
  }

  /** Starts a call, or returns null if it must wait for a session. */
  beginNow(): SessionSlot | null {
    const session = this.#opened;
    return session?.isFull === false ? { session, id: session.begin() } : null;
  }

  /** Starts a call as soon as a session has room. A full session is replaced, but its open calls continue. */
  begin(): Promise<SessionSlot> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.#serve();
    });
  }

  /** Discards the call's session, which has expired on the server. */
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

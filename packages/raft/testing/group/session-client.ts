import type { SessionKey } from "../../src/entry/session-prefix.ts";
import type { ClientCall, ClientHistory } from "../check/client-history.ts";
import type { EventQueue } from "../sim/runtime/event-queue.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";
import type { SimMember } from "./sim-member.ts";

/** The state shared by the clients of one run. */
export interface SessionClientParts {
  readonly queue: EventQueue;
  readonly random: SimRandom;
  readonly history: ClientHistory;
  readonly members: readonly SimMember[];
  readonly electionMs: number;
  /** Picks the member to call, based on the presumed leader. */
  readonly guess: () => SimMember;
}

/** Counters for the session clients of one run. */
export interface SessionCounts {
  /** Calls that were proposed more than once before a response arrived. */
  repeated: number;
  /** Responses that returned the stored result of an earlier attempt. */
  remembered: number;
  /** Calls whose session had expired. */
  expired: number;
}

/**
 * A client that writes in a session and retries each call on various nodes until it gets a response.
 * The history check fails if a call is applied twice or after a definite rejection.
 */
export class SessionClient {
  readonly #parts: SessionClientParts;
  readonly #client: number;
  readonly #counts: SessionCounts;
  #key: SessionKey | null = null;
  #sequence = 0;
  #isStopped = false;
  /** Whether a call is waiting for its response. */
  isBusy = false;

  constructor(client: number, parts: SessionClientParts, counts: SessionCounts) {
    this.#client = client;
    this.#parts = parts;
    this.#counts = counts;
    this.#scheduleNext();
  }

  /** Stops new calls. The current one is retried until it gets a response. */
  stop(): void {
    this.#isStopped = true;
  }

  #scheduleNext(): void {
    const { queue, random, electionMs } = this.#parts;
    // A long pause lets the session expire.
    const pauseMs = random.chance(0.03) ? 12 * electionMs : random.between(0, electionMs / 2);
    queue.after(pauseMs, () => {
      if (this.#isStopped) {
        return;
      }
      if (this.#key === null) {
        this.#open();
      } else {
        this.#call(this.#key);
      }
    });
  }

  #open(): void {
    const { queue, electionMs, guess } = this.#parts;
    let isOver = false;
    const end = (key: SessionKey | null): void => {
      if (!isOver) {
        isOver = true;
        this.#key = key;
        this.#sequence = 0;
        this.#scheduleNext();
      }
    };
    guess().openSession({ succeed: end, fail: () => end(null) });
    queue.after(2 * electionMs, () => end(null));
  }

  #call(key: SessionKey): void {
    const { history, random } = this.#parts;
    const sequence = ++this.#sequence;
    const register = random.int(1, 2);
    const call = history.invoke("write", 0, this.#client, register, random.pick([8, 40, 300]));
    this.isBusy = true;
    this.#try(call, { ...key, sequence, answered: sequence }, 1);
  }

  #try(call: ClientCall, id: SessionKey & { sequence: number; answered: number }, tries: number) {
    const { queue, random, history, electionMs, guess } = this.#parts;
    const isOver = (): boolean => call.outcome !== "pending";
    guess().callInSession(id, call, {
      succeed: (result, index) => {
        ensure(result === call.id, "session", () => `call ${call.id} gets the result ${result}`);
        const first = history.appliedIndexOf(call.id);
        this.#counts.remembered += first === index ? 0 : 1;
        if (isOver()) {
          return;
        }
        this.#counts.repeated += tries > 1 ? 1 : 0;
        history.succeed(call, first, 0);
        this.#end();
      },
      fail: ({ code }) => {
        if (isOver() || code !== "DT_RAFT_SESSION_EXPIRED") {
          return;
        }
        this.#counts.expired++;
        this.#key = null;
        // Only an earlier attempt can have been applied.
        if (tries > 1) {
          history.lose(call);
        } else {
          history.refuse(call);
        }
        this.#end();
      },
    });
    queue.after(random.between(0.1, 1) * electionMs, () => {
      if (!isOver()) {
        this.#try(call, id, tries + 1);
      }
    });
  }

  #end(): void {
    this.isBusy = false;
    this.#scheduleNext();
  }
}

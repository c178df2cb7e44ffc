// Hot path: per put. Bench: dt bench kv. No closures but the promise's own.
import { rejectAtCaller } from "@dt/codec/internal";
import { PutBatch } from "../command/write/batch-put.ts";
import {
  encodeJoinedPuts,
  MAX_JOINED_BYTES,
  type JoinedOutcome,
  type RejectedPut,
} from "../command/write/joined-puts.ts";
import type { ValueInput } from "../command/key-field.ts";
import { KvCommand } from "../command/numbers.ts";
import { KvError } from "../errors.ts";
import { rejectionCode } from "../rejection.ts";
import { rejectionReason } from "../rejection-reason.ts";
import type { GroupCalls } from "./group-calls.ts";
import { ownError } from "./own-error.ts";

/** A request leaves with so many puts or bytes: the server works on them while the next ones come. */
const FULL_PUTS = 128;
const FULL_BYTES = 32 << 10;
/** Of key and value, with three bytes to a character. A longer put goes alone. */
const MAX_LENGTH = (MAX_JOINED_BYTES - FULL_BYTES) / 4;
/** With so many under way, further puts go alone: the limits on calls that wait count each of them. */
const MAX_OPEN_PUTS = 50_000;
/** A group that has not said yes is asked again, after pauses that double: it may have been starting, or upgraded since. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 60_000;

/** Batches that were answered, for the next requests of this process. */
const SPARE: PutBatch[] = [];
const MAX_SPARE = 32;

type Resolve = (revision: number | Promise<never>) => void;

/** The puts of one request. */
interface Request {
  readonly batch: PutBatch;
  readonly keys: string[];
  readonly waiting: Resolve[];
}

/**
 * Sends the puts of one turn of the event loop with one request, and settles each by itself. It does so only where the group has
 * said that it takes them, so none has to be sent again behind later writes.
 */
export class JoinedPuts {
  readonly #calls: GroupCalls;
  #gathered: Request | null = null;
  #openPuts = 0;
  /** Of this turn. */
  #puts = 0;
  /** The turn before had more than one. */
  #isBusy = false;
  /** The group has said yes. */
  #isTaken = false;
  /** When it may be asked, of performance.now(). */
  #askMs = 0;
  #pauseMs = FIRST_PAUSE_MS;

  constructor(calls: GroupCalls) {
    this.#calls = calls;
  }

  /** Copies the value. Null when the put has to go alone: the first one of a client that is not busy does, at once. */
  join(key: string, value: ValueInput): Promise<number> | null {
    if (this.#puts++ === 0) {
      // Before the connection's own, so that one write takes all.
      process.nextTick(this.#onTurnEnd);
      if (!this.#isBusy) {
        return null;
      }
    }
    const request =
      key.length + value.length > MAX_LENGTH ? null : (this.#gathered ?? this.#begin());
    if (request === null) {
      return null;
    }
    const { batch, keys, waiting } = request;
    batch.add(key, value);
    keys.push(key);
    const revision = new Promise<number>((resolve) => {
      waiting.push(resolve);
    });
    if (keys.length === FULL_PUTS || batch.byteLength >= FULL_BYTES) {
      this.#send();
    }
    return revision;
  }

  #begin(): Request | null {
    if (!this.#isTaken && performance.now() >= this.#askMs) {
      void this.#ask();
    }
    if (this.#isTaken && this.#openPuts < MAX_OPEN_PUTS && this.#calls.gather(this.#send)) {
      this.#gathered = { batch: SPARE.pop() ?? new PutBatch(), keys: [], waiting: [] };
    }
    return this.#gathered;
  }

  readonly #onTurnEnd = (): void => {
    this.#isBusy = this.#puts > 1;
    this.#puts = 0;
    this.#send();
  };

  readonly #send = (): void => {
    const request = this.#gathered;
    if (request !== null) {
      this.#gathered = null;
      void this.#carryOut(request);
    }
  };

  async #carryOut(request: Request): Promise<void> {
    const { batch, keys, waiting } = request;
    this.#openPuts += keys.length;
    try {
      const outcomes = await this.#call(request);
      for (let i = 0; i < keys.length; i++) {
        const outcome = outcomes[i] as JoinedOutcome;
        waiting[i]?.(typeof outcome === "number" ? outcome : refused(outcome, keys[i] as string));
      }
    } catch (error) {
      // The yes may be out of date: the group's entries can have been made smaller.
      this.#isTaken = false;
      keys.forEach((key, i) =>
        waiting[i]?.(rejectAtCaller(ownError(error as Error, request, key))),
      );
    }
    this.#openPuts -= keys.length;
    if (SPARE.length < MAX_SPARE) {
      batch.clear();
      SPARE.push(batch);
    }
  }

  async #call(request: Request): Promise<readonly JoinedOutcome[]> {
    const { responses, kinds } = this.#calls;
    const outcomes = await this.#calls.call(
      null,
      KvCommand.joinedPuts,
      encodeJoinedPuts,
      request,
      responses.joined,
      kinds.write,
      undefined,
    );
    if (outcomes.length !== request.keys.length) {
      throw new KvError({ code: "DT_KV_BAD_REPLY" });
    }
    return outcomes;
  }

  /** Whatever else than a yes comes of it is a no: the puts themselves tell their callers what is wrong. */
  async #ask(): Promise<void> {
    this.#askMs = Infinity;
    const question = { batch: new PutBatch(), keys: [], waiting: [] };
    const [answer] = await Promise.allSettled([this.#call(question)]);
    this.#isTaken = answer.status === "fulfilled";
    this.#pauseMs = this.#isTaken ? FIRST_PAUSE_MS : Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
    this.#askMs = performance.now() + this.#pauseMs;
  }
}

function refused({ rejection, reason }: RejectedPut, key: string): Promise<never> {
  const code = rejectionCode(rejection);
  return rejectAtCaller(new KvError({ code, reason: reason || rejectionReason(rejection), key }));
}

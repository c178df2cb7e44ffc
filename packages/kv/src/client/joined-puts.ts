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

/** A request is sent when it reaches this many puts or bytes, so the server works while the next ones arrive. */
const FULL_PUTS = 128;
const FULL_BYTES = 32 << 10;
/** Maximum length of key plus value, allowing three bytes per character. A longer put is sent separately. */
const MAX_LENGTH = (MAX_JOINED_BYTES - FULL_BYTES) / 4;
/**
 * With this many puts in flight, further puts are sent separately, so that each counts against the pending call limits.
 */
const MAX_OPEN_PUTS = 50_000;
/**
 * If the group does not confirm support, it is probed again with exponential backoff. It may have
 * been starting, or may have been upgraded since.
 */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 60_000;

/** Completed batches, reused by later requests in this process. */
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
 * Sends the puts of one event loop turn in a single request and settles each individually. Puts are joined
 * only after the group has confirmed support, so no put has to be resent after later writes.
 */
export class JoinedPuts {
  readonly #calls: GroupCalls;
  #gathered: Request | null = null;
  #openPuts = 0;
  /** Number of puts in this turn. */
  #puts = 0;
  /** The previous turn had more than one put. */
  #isBusy = false;
  /** The group has confirmed that it supports joined puts. */
  #isSupported = false;
  /** Earliest time of the next probe, by performance.now(). */
  #nextProbeMs = 0;
  #pauseMs = FIRST_PAUSE_MS;

  constructor(calls: GroupCalls) {
    this.#calls = calls;
  }

  /** Copies the value. Returns null if the put must be sent separately, such as the first put of an idle client. */
  join(key: string, value: ValueInput): Promise<number> | null {
    if (this.#puts++ === 0) {
      // Runs before the connection flushes, so that one socket write carries everything.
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
    if (!this.#isSupported && performance.now() >= this.#nextProbeMs) {
      void this.#probe();
    }
    if (this.#isSupported && this.#openPuts < MAX_OPEN_PUTS && this.#calls.gather(this.#send)) {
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
      void this.#execute(request);
    }
  };

  async #execute(request: Request): Promise<void> {
    const { batch, keys, waiting } = request;
    this.#openPuts += keys.length;
    try {
      const outcomes = await this.#call(request);
      for (let i = 0; i < keys.length; i++) {
        const outcome = outcomes[i] as JoinedOutcome;
        waiting[i]?.(
          typeof outcome === "number" ? outcome : rejectedPut(outcome, keys[i] as string),
        );
      }
    } catch (error) {
      // Probe again: the group's maximum entry size may have been lowered.
      this.#isSupported = false;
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

  /** Probes for support with an empty request. Any failure counts as unsupported; the puts report their own errors. */
  async #probe(): Promise<void> {
    this.#nextProbeMs = Infinity;
    const probe = { batch: new PutBatch(), keys: [], waiting: [] };
    const [response] = await Promise.allSettled([this.#call(probe)]);
    this.#isSupported = response.status === "fulfilled";
    this.#pauseMs = this.#isSupported
      ? FIRST_PAUSE_MS
      : Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
    this.#nextProbeMs = performance.now() + this.#pauseMs;
  }
}

function rejectedPut({ rejection, reason }: RejectedPut, key: string): Promise<never> {
  const code = rejectionCode(rejection);
  return rejectAtCaller(new KvError({ code, reason: reason || rejectionReason(rejection), key }));
}

// Hot path: per get. No closures but the promise's own.
import { rejectAtCaller } from "@dt/codec/internal";
import { RaftError } from "@dt/raft";
import type { BatchGetResult } from "../command/read/batch-get.ts";
import type { KvNode } from "../command/node-record.ts";
import { rejectionWithCode } from "../rejection.ts";
import { rejection } from "./client-check.ts";
import { ownError } from "./own-error.ts";

/** Gets in one request, at most: the server works on them while the next ones come. */
const MAX_KEYS = 128;
/** Characters in one request. */
const MAX_LENGTH = 32 << 10;

/** How gets reach the store. */
export interface GetCalls {
  /** In this time; in that of any other call when it is undefined. */
  one(key: string, timeoutMs: number | undefined): Promise<KvNode | null>;
  /** The answer may have no room for the last ones. */
  many(keys: readonly string[]): Promise<{ readonly results: readonly BatchGetResult[] }>;
}

type Resolve = (node: KvNode | null | Promise<KvNode | null>) => void;

/**
 * Sends the gets of one turn of the event loop with one request, and settles each by itself. Where the turn before had only
 * one, the first one goes at once, as it is. What is refused as a whole is sent again one by one.
 */
export class JoinedGets {
  readonly #calls: GetCalls;
  /** Of a get; Infinity where the channel alone knows. */
  readonly #timeoutMs: number;
  #keys: string[] = [];
  #waiting: Resolve[] = [];
  #length = 0;
  /** Of this turn. */
  #gets = 0;
  /** The turn before had more than one. */
  #isBusy = false;

  constructor(calls: GetCalls, timeoutMs: number) {
    this.#calls = calls;
    this.#timeoutMs = timeoutMs;
  }

  get(key: string): Promise<KvNode | null> {
    if (this.#gets++ === 0) {
      // Before the connection's own, so that one write takes all.
      process.nextTick(this.#onTurnEnd);
      if (!this.#isBusy) {
        return this.#calls.one(key, undefined);
      }
    }
    if (this.#length + key.length > MAX_LENGTH || this.#keys.length === MAX_KEYS) {
      this.#send();
    }
    this.#length += key.length;
    return new Promise((resolve) => {
      this.#keys.push(key);
      this.#waiting.push(resolve);
    });
  }

  #send(): void {
    const keys = this.#keys;
    const waiting = this.#waiting;
    if (keys.length === 0) {
      return;
    }
    this.#keys = [];
    this.#waiting = [];
    this.#length = 0;
    const deadlineMs = performance.now() + this.#timeoutMs;
    if (keys.length === 1) {
      this.#settle(keys, waiting, [], deadlineMs);
      return;
    }
    this.#calls.many(keys).then(
      ({ results }) => this.#settle(keys, waiting, results, deadlineMs),
      (error: Error) => {
        // A RaftError may say that the time is over.
        const hasTime =
          deadlineMs === Infinity
            ? !(error instanceof RaftError)
            : deadlineMs - performance.now() >= 1;
        if (hasTime) {
          this.#settle(keys, waiting, [], deadlineMs);
        } else {
          keys.forEach((key, i) => waiting[i]?.(rejectAtCaller(ownError(error, { keys }, key))));
        }
      },
    );
  }

  readonly #onTurnEnd = (): void => {
    this.#isBusy = this.#gets > 1;
    this.#gets = 0;
    this.#send();
  };

  /** Those without a result are asked for by themselves. */
  #settle(
    keys: readonly string[],
    waiting: readonly Resolve[],
    results: readonly BatchGetResult[],
    deadlineMs: number,
  ): void {
    const leftMs =
      deadlineMs === Infinity ? undefined : Math.max(1, deadlineMs - performance.now());
    for (let i = 0; i < keys.length; i++) {
      const result = results[i];
      if (result === undefined) {
        waiting[i]?.(this.#calls.one(keys[i] as string, leftMs));
      } else if (result.isOk) {
        waiting[i]?.(result.node);
      } else {
        waiting[i]?.(rejectAtCaller(rejection(rejectionWithCode(result.code), keys[i])));
      }
    }
  }
}

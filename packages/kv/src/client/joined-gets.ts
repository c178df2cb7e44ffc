// Hot path: per get. No closures but the promise's own.
import { rejectAtCaller } from "@dt/codec/internal";
import { RaftError } from "@dt/raft";
import type { BatchGetResult } from "../command/read/batch-get.ts";
import type { KvNode } from "../command/node-record.ts";
import { rejectionWithCode } from "../rejection.ts";
import { rejection } from "./client-check.ts";
import { ownError } from "./own-error.ts";

/** Maximum gets per request. Small requests let the server work while the next ones arrive. */
const MAX_KEYS = 128;
/** Maximum total key length per request, in characters. */
const MAX_LENGTH = 32 << 10;

/** Sends gets to the store. */
export interface GetCalls {
  /** An undefined `timeoutMs` means the client's default. */
  one(key: string, timeoutMs: number | undefined): Promise<KvNode | null>;
  /** The response may omit the last keys if they do not fit. */
  many(keys: readonly string[]): Promise<{ readonly results: readonly BatchGetResult[] }>;
}

type Resolve = (node: KvNode | null | Promise<KvNode | null>) => void;

/**
 * Sends the gets of one event loop turn in a single request and settles each individually. If the previous turn had
 * only one get, the first get is sent immediately. If the whole request is rejected, its gets are retried one by one.
 */
export class JoinedGets {
  readonly #calls: GetCalls;
  /** Timeout of a get, or Infinity if only the channel knows it. */
  readonly #timeoutMs: number;
  #keys: string[] = [];
  #waiting: Resolve[] = [];
  #length = 0;
  /** Number of gets in this turn. */
  #gets = 0;
  /** The previous turn had more than one get. */
  #isBusy = false;

  constructor(calls: GetCalls, timeoutMs: number) {
    this.#calls = calls;
    this.#timeoutMs = timeoutMs;
  }

  get(key: string): Promise<KvNode | null> {
    if (this.#gets++ === 0) {
      // Runs before the connection flushes, so that one socket write carries everything.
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
        // A RaftError may mean that the channel's timeout has expired.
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

  /** Keys without a result are requested individually. */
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

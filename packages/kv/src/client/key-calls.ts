// Hot path: per call.
import {
  encodeBatchGet,
  type BatchGetReply,
  type BatchGetRequest,
} from "../command/read/batch-get.ts";
import { encodeBatchPut, type BatchPutResult } from "../command/write/batch-put.ts";
import { encodeGet } from "../command/read/get.ts";
import type { ValueInput } from "../command/key-field.ts";
import type { KvNode } from "../command/node-record.ts";
import { KvCommand } from "../command/numbers.ts";
import { encodePut, type PutRequest } from "../command/write/put.ts";
import { KvError } from "../errors.ts";
import { badKey, badValue } from "./client-check.ts";
import { flagsOf, type KvCallOptions, type ReadOptions } from "./client-options.ts";
import type { GroupCalls } from "./group-calls.ts";
import { JoinedGets } from "./joined-gets.ts";
import { JoinedPuts } from "./joined-puts.ts";

/** Puts and gets of single keys and batches. Single-key calls without options may share a request. */
export class KeyCalls {
  readonly #calls: GroupCalls;
  readonly #gets: JoinedGets;
  /** Null if each put is a separate request. */
  readonly #puts: JoinedPuts | null;

  /** `defaultTimeoutMs` is the default timeout of a call, or Infinity if only the channel knows it. */
  constructor(calls: GroupCalls, defaultTimeoutMs: number, joinsPuts: boolean) {
    this.#calls = calls;
    this.#gets = new JoinedGets(
      {
        one: (key, timeoutMs) => this.#get(null, key, { timeoutMs }),
        many: (keys) => this.batchGet({ keys, flags: flagsOf(undefined) }, undefined),
      },
      defaultTimeoutMs,
    );
    this.#puts = joinsPuts ? new JoinedPuts(calls) : null;
  }

  put(key: string, value: ValueInput, options: KvCallOptions | undefined): Promise<number> {
    const error = badKey(key) ?? badValue(key, value);
    const joined = options === undefined && error === null ? this.#puts?.join(key, value) : null;
    const { responses, kinds } = this.#calls;
    return (
      joined ??
      this.#calls.call(
        error,
        KvCommand.put,
        encodePut,
        { key, value },
        responses.write,
        kinds.write,
        options,
      )
    );
  }

  get(key: string, options: ReadOptions | undefined): Promise<KvNode | null> {
    const error = badKey(key);
    return options === undefined && error === null
      ? this.#gets.get(key)
      : this.#get(error, key, options);
  }

  /** Resolves with one result per put. */
  async batchPut(
    puts: readonly PutRequest[],
    options: KvCallOptions | undefined,
  ): Promise<readonly BatchPutResult[]> {
    const results = await this.#calls.call(
      null,
      KvCommand.batchPut,
      encodeBatchPut,
      puts,
      this.#calls.responses.puts,
      this.#calls.kinds.write,
      options,
    );
    if (results.length !== puts.length) {
      throw new KvError({ code: "DT_KV_BAD_REPLY" });
    }
    return results;
  }

  batchGet(request: BatchGetRequest, options: ReadOptions | undefined): Promise<BatchGetReply> {
    return this.#calls.call(
      null,
      KvCommand.batchGet,
      encodeBatchGet,
      request,
      this.#calls.responses.nodes,
      this.#calls.readOf(options),
      options,
    );
  }

  #get(
    wrong: KvError | null,
    key: string,
    options: ReadOptions | undefined,
  ): Promise<KvNode | null> {
    return this.#calls.call(
      wrong,
      KvCommand.get,
      encodeGet,
      { key, flags: flagsOf(options) },
      this.#calls.responses.node,
      this.#calls.readOf(options),
      options,
    );
  }
}

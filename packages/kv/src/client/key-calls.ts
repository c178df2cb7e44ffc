// Hot path: per call.
import { encodeBatchGet } from "../command/batch-get.ts";
import type { BatchGetReply, BatchGetRequest } from "../command/batch-get.ts";
import { encodeBatchPut } from "../command/batch-put.ts";
import type { BatchPutResult } from "../command/batch-put.ts";
import { encodeGet } from "../command/get.ts";
import type { KvNode } from "../command/node-record.ts";
import { KvCommand } from "../command/numbers.ts";
import { encodePut } from "../command/put.ts";
import type { PutRequest } from "../command/put.ts";
import { KvError } from "../errors.ts";
import { badKey, badValue } from "./client-check.ts";
import { flagsOf } from "./client-options.ts";
import type { KvCallOptions, ReadOptions } from "./client-options.ts";
import type { GroupCalls } from "./group-calls.ts";
import { JoinedCalls } from "./joined-calls.ts";
import type { JoinedKind } from "./joined-calls.ts";

interface FoundNode {
  readonly node: KvNode | null;
}

interface StoredPut {
  readonly revision: number;
}

/** Puts and gets of single keys and of batches. Those of single keys without options may share a request. */
export class KeyCalls {
  readonly #calls: GroupCalls;
  readonly #gets: JoinedCalls<string, FoundNode, KvNode | null>;
  /** Null where each put is a request of its own. */
  readonly #puts: JoinedCalls<PutRequest, StoredPut, number> | null;

  /** `patienceMs` is what a call without a time of its own may take; Infinity where the channel alone knows. */
  constructor(calls: GroupCalls, patienceMs: number, joinsPuts: boolean) {
    this.#calls = calls;
    this.#gets = new JoinedCalls(this.#kindOfGets(), patienceMs);
    this.#puts = joinsPuts ? new JoinedCalls(this.#kindOfPuts(), patienceMs) : null;
    calls.beforeCall = () => this.#puts?.send();
  }

  put(put: PutRequest, options: KvCallOptions | undefined): Promise<number> {
    const { key, value } = put;
    const error = badKey(key) ?? badValue(key, value);
    return options === undefined && error === null && this.#puts !== null
      ? this.#puts.call(put, key.length + value.length)
      : this.#put(error, put, options);
  }

  get(key: string, options: ReadOptions | undefined): Promise<KvNode | null> {
    const error = badKey(key);
    return options === undefined && error === null
      ? this.#gets.call(key, key.length)
      : this.#get(error, key, options);
  }

  /** Of each put what became of it. */
  async batchPut(
    puts: readonly PutRequest[],
    options: KvCallOptions | undefined,
  ): Promise<readonly BatchPutResult[]> {
    const results = await this.#calls.call(
      null,
      KvCommand.batchPut,
      encodeBatchPut,
      puts,
      this.#calls.answers.puts,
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
      this.#calls.answers.nodes,
      this.#calls.readOf(options),
      options,
    );
  }

  #kindOfGets(): JoinedKind<string, FoundNode, KvNode | null> {
    return {
      isRead: true,
      one: (key, timeoutMs) => this.#get(null, key, { timeoutMs }),
      many: async (keys) => {
        const { results } = await this.batchGet({ keys, flags: flagsOf(undefined) }, undefined);
        return results;
      },
      valueOf: ({ node }) => node,
    };
  }

  #kindOfPuts(): JoinedKind<PutRequest, StoredPut, number> {
    return {
      isRead: false,
      one: (put, timeoutMs) => this.#put(null, put, { timeoutMs }),
      many: (puts) => this.batchPut(puts, undefined),
      valueOf: ({ revision }) => revision,
    };
  }

  #put(
    wrong: KvError | null,
    put: PutRequest,
    options: KvCallOptions | undefined,
  ): Promise<number> {
    return this.#calls.call(
      wrong,
      KvCommand.put,
      encodePut,
      put,
      this.#calls.answers.write,
      this.#calls.kinds.write,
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
      this.#calls.answers.node,
      this.#calls.readOf(options),
      options,
    );
  }
}

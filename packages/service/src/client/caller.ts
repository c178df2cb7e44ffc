// Hot path: per call. Bench: apps/bench service.
import { is } from "@dt/codec/internal";
import { RpcError } from "@dt/rpc";
import { type Description, type MethodDescription, shardOf } from "../definition/description.ts";
import { encodeValue } from "../definition/values.ts";
import {
  checker,
  INPUT,
  isUnexpected,
  MethodError,
  Rejection,
  SHARD,
  UNSUPPORTED,
} from "../errors.ts";
import type { CallOptions } from "./options.ts";
import { isUnknownMethod, type Transport } from "./transports.ts";

const NO_OPTIONS: CallOptions = {
  timeoutMs: undefined,
  signal: undefined,
  replica: undefined,
  stale: undefined,
  shard: undefined,
};
const RULES = {
  timeoutMs: is.integer(1),
  signal: is.object,
  replica: is.boolean,
  stale: is.boolean,
  shard: is.integer(0),
};

/** Turns the calls of a client into requests, and their failures into errors. */
export class Caller {
  readonly #service: string;
  readonly #transport: Transport;
  #description: Description;
  #methods: ReadonlyMap<string, MethodDescription>;

  constructor(service: string, transport: Transport, description: Description) {
    this.#service = service;
    this.#transport = transport;
    this.#description = description;
    this.#methods = byName(description);
  }

  async call(name: string, input: unknown, given: CallOptions | undefined): Promise<unknown> {
    const options = given === undefined ? NO_OPTIONS : checker.resolve(given, NO_OPTIONS, RULES);
    const method = this.#methods.get(name) ?? (await this.#find(name, options));
    try {
      const text = encodeValue(input, "the input", INPUT);
      return await this.#transport.call(method, this.#shardOf(input, options), text, options);
    } catch (error) {
      throw this.#convert(error, method);
    }
  }

  async #find(name: string, options: CallOptions): Promise<MethodDescription> {
    this.#description = await this.#transport.describe(false, options);
    this.#methods = new Map([...this.#methods, ...byName(this.#description)]);
    const method = this.#methods.get(name);
    if (method === undefined) {
      throw this.#unknown(name);
    }
    return method;
  }

  #shardOf(input: unknown, options: CallOptions): number {
    const { shards, shardBy } = this.#description;
    const shard = options.shard ?? shardOf(input, this.#description);
    if (shard === null) {
      const field = shardBy === undefined ? "" : `, an input with the field ${shardBy}`;
      throw new MethodError(
        SHARD,
        `the call needs a string or a number as its input${field}, or the option shard`,
      );
    }
    if (shard >= shards) {
      throw new MethodError(
        SHARD,
        `${this.#service} has the shards 0 to ${shards - 1}, not ${shard}`,
      );
    }
    return shard;
  }

  #convert(cause: unknown, { name, kind }: MethodDescription): unknown {
    if (cause instanceof Rejection) {
      return new MethodError(cause.code, cause.message);
    }
    if (!(cause instanceof RpcError) || cause.fault.code !== "DT_RPC_REMOTE") {
      return cause;
    }
    if (isUnknownMethod(cause)) {
      return this.#unknown(name, { cause });
    }
    const { remoteCode: code, remoteMessage } = cause.fault;
    if (code === null || (code.startsWith("DT_") && !code.startsWith("DT_SERVICE_"))) {
      return cause;
    }
    const mayHaveExecuted = isUnexpected(code) && kind !== "read" && !this.#description.rollsBack;
    return new MethodError(code, remoteMessage, { cause, mayHaveExecuted });
  }

  #unknown(name: string, options?: ErrorOptions): MethodError {
    return new MethodError(
      UNSUPPORTED,
      `the server's version of ${this.#service} has no method ${name}`,
      options,
    );
  }
}

function byName({ methods }: Description): Map<string, MethodDescription> {
  return new Map(methods.map((method) => [method.name, method]));
}

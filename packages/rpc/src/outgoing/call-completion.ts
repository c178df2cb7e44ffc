// Hot path: per call. Bench: bench/echo.bench.ts.
import { withoutStack, type RpcError } from "../errors.ts";
import { isPromise } from "../util/is-promise.ts";
import { keepReadBytes } from "../socket/read-memory.ts";
import type { ByteWriter } from "@dt/codec";

/** Encodes a body. It runs for every frame, so prefer a named function to a new closure per call. */
export type Encode<A> = (writer: ByteWriter, argument: A) => void;

/** Decodes body[start, end), a view of the receive buffer that is valid only until the function returns. */
export type Decode<T> = (body: Buffer, start: number, end: number) => T;

/**
 * Receives the outcome of one call: either `onReply` or `onFail` is called, once. The body is a view of the receive
 * buffer and is valid only until `onReply` returns. If `onReply` throws, `onFail` is called with DT_RPC_BAD_REPLY.
 */
export interface CallCompletion {
  /** The name of the command in logs, metrics and spans. */
  readonly commandName?: string | null;
  /**
   * Called before `onReply` if the call asked for a note and the peer sent one. `note` is a view of the receive buffer.
   */
  onNote?(note: Buffer): void;
  onReply(body: Buffer, start: number, end: number): void;
  onFail(error: RpcError): void;
}

let capturedResolve: (value: never) => void;
let capturedReject: (error: RpcError) => void;

/** The shared executor of every PromiseCall. A closure per call would double the cost. */
function capture(resolve: (value: never) => void, reject: (error: RpcError) => void): void {
  capturedResolve = resolve;
  capturedReject = reject;
}

/** A completion that settles a promise. */
export class PromiseCall<T> implements CallCompletion {
  readonly promise: Promise<T>;
  readonly #decode: Decode<T>;
  readonly #resolve: (value: T) => void;
  readonly #reject: (error: RpcError) => void;

  constructor(decode: Decode<T>) {
    // The executor runs synchronously, so the captured functions belong to this promise.
    this.promise = new Promise<T>(capture);
    this.#decode = decode;
    this.#resolve = capturedResolve as (value: T) => void;
    this.#reject = capturedReject;
  }

  onReply(body: Buffer, start: number, end: number): void {
    const value = this.#decode(body, start, end);
    if (isPromise(value)) {
      keepReadBytes();
      this.#resolve(this.#decoded(value) as T);
    } else {
      this.#resolve(value);
    }
  }

  /** Maps the rejection of an async decode function to DT_RPC_BAD_REPLY. */
  async #decoded(value: PromiseLike<unknown>): Promise<unknown> {
    try {
      return await value;
    } catch (cause) {
      throw withoutStack({ code: "DT_RPC_BAD_REPLY" }, { cause });
    }
  }

  onFail(error: RpcError): void {
    this.#reject(error);
  }
}

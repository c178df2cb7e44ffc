import { checkCallOptions, REQUEST_RULES } from "../outgoing/call-options.ts";
import { argumentError } from "../outgoing/call-arguments.ts";
import { RAW } from "./typed-message.ts";
import { callUnary } from "./unary-call.ts";
import type { RequestOptions } from "../api.ts";
import { withMetadata, type Channel } from "./channel.ts";
import {
  PromiseCall,
  type CallCompletion,
  type Decode,
  type Encode,
} from "../outgoing/call-completion.ts";
import type { CallParent } from "../outgoing/call-parent.ts";

const encoder = new TextEncoder();

/** The promise-based calls of a connection, a client and a pool. Each subclass is also a `Channel`. */
export abstract class Caller {
  abstract start<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent: CallParent | null,
  ): void;

  /**
   * Like `Connection.call`. A client or a pool rejects with DT_RPC_NOT_CONNECTED while it has no
   * connection, and with DT_RPC_CLOSED after `close`.
   */
  call<A, T>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    parent: CallParent | null = null,
  ): Promise<T> {
    if (typeof decode !== "function") {
      return Promise.reject(argumentError("decode", decode, "function"));
    }
    const completion = new PromiseCall(decode);
    this.start(command, groupId, timeoutMs, encode, argument, completion, parent);
    return completion.promise;
  }

  /**
   * Like `call`, without codecs: sends bytes or a string and resolves with a copy of the response.
   * Rejects with an RpcError.
   */
  async request(
    command: number,
    body: Uint8Array | string = "",
    options: RequestOptions = {},
  ): Promise<Buffer> {
    const bytes = typeof body === "string" ? encoder.encode(body) : body;
    if (!(bytes instanceof Uint8Array)) {
      throw argumentError("body", body, "Uint8Array or string", "command, body, options");
    }
    checkCallOptions(options, REQUEST_RULES);
    const method = {
      name: null,
      command,
      groupId: options.groupId ?? 0,
      timeoutMs: 0,
      waitForConnection: false,
      requestType: RAW,
      requestStream: false,
      responseType: RAW,
      responseStream: false,
    };
    return (await callUnary(
      method,
      this as unknown as Channel,
      bytes,
      withMetadata(options),
    )) as Buffer;
  }
}

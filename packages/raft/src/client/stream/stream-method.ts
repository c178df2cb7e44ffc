import { decodeMessage, encodeMessage } from "@dt/codec";
import {
  methodCommand,
  type Decode,
  type Encode,
  type MessageCodec,
  type ServiceDefinition,
} from "@dt/rpc";
import { RaftError } from "../../errors.ts";
import type { StreamCommand } from "./stream-options.ts";

/** What a stream calls, whose types are checked elsewhere. */
export interface StreamMethod {
  /** "examples.stock.Stock/Watch"; null for a command by number. */
  readonly name: string | null;
  readonly command: number;
  readonly encode: Encode<unknown>;
  readonly decode: Decode<unknown>;
  /** Of the requests that follow in the open stream; null when the first one is the only one. */
  readonly requestType: MessageCodec<unknown> | null;
}

/** What `RaftClient.stream` takes. */
export type GivenMethod =
  | { readonly service: ServiceDefinition; readonly method: string; readonly command?: number }
  | StreamCommand<never, unknown>;

/** Throws DT_RAFT_OPTIONS when the service has no such method, or one that does not stream its responses. */
export function streamMethod(given: GivenMethod): StreamMethod {
  if (!("service" in given)) {
    const { command, encode, decode } = given;
    return { name: null, command, encode: encode as Encode<unknown>, decode, requestType: null };
  }
  const { service, method: key } = given;
  const method = Object.hasOwn(service.methods, key) ? service.methods[key] : undefined;
  if (method?.responseStream !== true) {
    const problem = `method: ${service.fullName} has no ${key} that streams its responses`;
    throw new RaftError({ code: "DT_RAFT_OPTIONS", problems: [problem] });
  }
  const requestType = method.requestType as MessageCodec<unknown>;
  const responseType = method.responseType as MessageCodec<unknown>;
  return {
    name: `${service.fullName}/${method.name}`,
    command: given.command ?? methodCommand(service.fullName, method.name),
    encode: (writer, request) => encodeMessage(writer, requestType, request),
    decode: (body, start, end) => {
      // The reader may keep the message, whose bytes fields are views.
      const copy = Buffer.from(body.subarray(start, end));
      return decodeMessage(responseType, copy, 0, copy.length);
    },
    requestType: method.requestStream ? requestType : null,
  };
}

import { decodeMessage, encodeMessage } from "@dt/codec";
import type { Decode, Encode, MessageCodec, ServiceDefinition } from "@dt/rpc";
import { RaftError } from "../../errors.ts";
import type { StreamCommand } from "./stream-options.ts";
import { methodCommands, type MethodAddress, type MethodIdentity } from "@dt/rpc/internal";

/** A streaming method with its types erased. */
export interface StreamMethod {
  /** For example "examples.stock.Stock/Watch". Null for a numeric command. */
  readonly name: string | null;
  readonly command: number;
  readonly identity: MethodIdentity | undefined;
  readonly encode: Encode<unknown>;
  readonly decode: Decode<unknown>;
  /** The codec of streamed requests, or null if the method takes a single request. */
  readonly requestType: MessageCodec<unknown> | null;
}

/** The method argument of `RaftClient.stream`. */
export type GivenMethod =
  | { readonly service: ServiceDefinition; readonly method: string; readonly command?: number }
  | StreamCommand<never, unknown>;

/** Deriving the addresses hashes the name of every method, so it is done once for each service. */
const ADDRESSES = new WeakMap<ServiceDefinition, ReadonlyMap<string, MethodAddress>>();

function addressOf(service: ServiceDefinition, key: string): MethodAddress {
  const addresses = ADDRESSES.get(service) ?? methodCommands(service);
  ADDRESSES.set(service, addresses);
  return addresses.get(key) as MethodAddress;
}

/** Throws DT_RAFT_OPTIONS if the method does not exist or does not stream its responses. */
export function streamMethod(given: GivenMethod): StreamMethod {
  if (!("service" in given)) {
    const { command, identity, encode, decode } = given;
    return {
      name: null,
      command,
      identity,
      encode: encode as Encode<unknown>,
      decode,
      requestType: null,
    };
  }
  const { service, method: key } = given;
  const method = Object.hasOwn(service.methods, key) ? service.methods[key] : undefined;
  if (method?.responseStream !== true) {
    const problem = `method: ${service.fullName} has no server-streaming method ${key}`;
    throw new RaftError({ code: "DT_RAFT_OPTIONS", problems: [problem] });
  }
  const requestType = method.requestType as MessageCodec<unknown>;
  const responseType = method.responseType as MessageCodec<unknown>;
  return {
    name: `${service.fullName}/${method.name}`,
    ...(given.command === undefined
      ? addressOf(service, key)
      : { command: given.command, identity: undefined }),
    encode: (writer, request) => encodeMessage(writer, requestType, request),
    decode: (body, start, end) => {
      // Copy the body, because bytes fields are views and the reader may keep the message.
      const copy = Buffer.from(body.subarray(start, end));
      return decodeMessage(responseType, copy, 0, copy.length);
    },
    requestType: method.requestStream ? requestType : null,
  };
}

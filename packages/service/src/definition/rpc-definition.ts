import type { ServiceDefinition } from "@dt/rpc";
import { TextCodec } from "@dt/rpc/internal";
import { decodeValue } from "./values.ts";

const UNARY = {
  // The handler gets a view, which is valid until it returns.
  requestType: new TextCodec((body, start, end) => body.subarray(start, end)),
  responseType: new TextCodec(decodeValue),
  requestStream: false,
  responseStream: false,
};

/** A method of a client of `rpcDefinition`. It takes JSON, and resolves with the decoded result. */
export type JsonCall = (input: string, options?: object) => Promise<unknown>;

/** A typed service of `@dt/rpc` with these unary methods. */
export function rpcDefinition(service: string, names: readonly string[]): ServiceDefinition {
  const methods = Object.fromEntries(names.map((name) => [name, { name, ...UNARY }]));
  return { name: service, fullName: service, methods };
}

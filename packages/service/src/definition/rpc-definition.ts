import type { MessageCodec, ServiceDefinition } from "@dt/rpc";

/** Bodies pass through as bytes, because the methods encode their own values. */
export const BYTES: MessageCodec<Uint8Array> = {
  encode: (bytes) => ({ finish: () => bytes }),
  decode: (bytes) => bytes,
};

/** A typed service of `@dt/rpc` with these unary methods. */
export function rpcDefinition(service: string, names: readonly string[]): ServiceDefinition {
  const unary = {
    requestType: BYTES,
    responseType: BYTES,
    requestStream: false,
    responseStream: false,
  };
  const methods = Object.fromEntries(names.map((name) => [name, { name, ...unary }]));
  return { name: service, fullName: service, methods };
}

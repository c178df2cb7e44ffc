import type { IncomingRequest } from "@dt/rpc";

/** The login of a request's connection as `kind:name`. */
export function callerOf({ connection }: IncomingRequest): string {
  const { kind, name } = connection.peer.identity;
  return `${kind}:${name}`;
}

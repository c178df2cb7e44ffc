import type { AuthIdentity } from "@dt/rpc";

/** The identity and remote address of a client. */
export interface Caller {
  readonly identity: AuthIdentity;
  readonly address: string;
}

export function nameOf({ kind, name }: AuthIdentity): string {
  return `${kind}:${name}`;
}

import { ANONYMOUS, type ServerExchange, type ServerMechanism } from "./mechanism.ts";

/** The mechanism assumed for a peer without credentials. The name is from RFC 4505. */
export const ANONYMOUS_MECHANISM = "ANONYMOUS";

const EXCHANGE: ServerExchange = {
  step: () => ({ kind: "accept", identity: ANONYMOUS, data: Buffer.alloc(0) }),
};

/** A mechanism that accepts clients without credentials. List it together with other mechanisms. */
export function anonymousAuth(): ServerMechanism {
  return { name: ANONYMOUS_MECHANISM, isGuessable: false, start: () => EXCHANGE };
}

import type { AuthIdentity } from "./mechanism.ts";

/**
 * Decides whether `identity` may send this command to this group (0 for no group). It is called for
 * every request and one-way message of a client, so it must be fast. The server also passes the client's `address`, for logging.
 *
 * Only `true` allows the request; a thrown error denies it. A denied request gets the status
 * DENIED, or the ServiceError that was thrown. A denied one-way message gets a nack.
 */
export type Authorize = (
  identity: AuthIdentity,
  command: number,
  groupId: number,
  address?: string,
) => boolean;

/** An Authorize that may return a promise. A client's requests wait for pending decisions, and keep their order. */
export type AsyncAuthorize = (
  identity: AuthIdentity,
  command: number,
  groupId: number,
  address?: string,
) => boolean | Promise<boolean>;

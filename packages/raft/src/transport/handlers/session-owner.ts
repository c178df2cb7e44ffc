import { createHash } from "node:crypto";
import type { PeerInfo } from "@dt/rpc";

/**
 * Derives a session's owner from the peer's authenticated identity, or else from its host. All
 * nodes derive the same value.
 */
export function sessionOwner({
  identity,
  address,
}: Pick<PeerInfo, "identity" | "address">): bigint {
  const isAnonymous = identity.kind === "anonymous";
  const name = isAnonymous ? hostOf(address) : `${identity.kind}:${identity.name}`;
  return createHash("sha256").update(name).digest().readBigUInt64BE(0);
}

/** Strips the port from "host:port" or "[host]:port". Any other address is used whole. */
function hostOf(address: string): string {
  const end = address.lastIndexOf(":");
  const host = end === -1 ? address : address.slice(0, end);
  return `host:${host.replaceAll(/[[\]]/gu, "")}`;
}

// The server's side of a tunnel. docs/internals/rpc-protocol.md describes the protocol.
import { connect, type Socket } from "node:net";
import { type HostPort, ignore } from "@dt/codec/internal";
import type { PeerInfo } from "../handshake/peer.ts";
import { Capability } from "../wire/capabilities.ts";

const REQUEST = `${Capability.tunnel}:`;

/** The capability with which a client asks for a tunnel to `address`. */
export function tunnelRequest(address: string): string {
  return REQUEST + address;
}

/** The address to which a client asks for a tunnel, or null for an ordinary client. */
export function requestedTunnel({ capabilities }: PeerInfo): string | null {
  return capabilities.find((each) => each.startsWith(REQUEST))?.slice(REQUEST.length) ?? null;
}

/** The capability with which a client tells a server that the node `nodeId` relays the connection. */
export function relayedBy(nodeId: number): string {
  return `via:${nodeId}`;
}

/** Copies the bytes between a client and `target` until one of them closes. */
export function relay(client: Socket, { host, port }: HostPort): void {
  const target = connect({ host, port, noDelay: true });
  // The client notices a failure as a closed connection, and reports it.
  client.on("error", ignore).setKeepAlive(true).pipe(target);
  target.on("error", ignore).setKeepAlive(true).pipe(client);
  client.once("close", () => target.destroy());
  target.once("close", () => client.destroySoon());
}

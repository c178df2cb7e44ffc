import type { AuthIdentity } from "../auth/mechanism.ts";
import type { Status } from "../wire/status.ts";

/** The receive limits that one side of a connection announces. */
export interface PeerLimits {
  /** The largest value of a frame's length field. */
  readonly maxFrameBytes: number;
  readonly maxInFlightRequests: number;
  readonly maxInFlightBytes: number;
}

/** The description of itself that a process sends in the handshake. */
export interface Identity {
  /** 32 hexadecimal digits, generated at each process start. */
  readonly processId: string;
  /** 0 for a process that is not a cluster node. */
  readonly nodeId: number;
  /** Empty for a process that belongs to no cluster. */
  readonly clusterId: string;
  /** Free text, such as "node" or "client". */
  readonly role: string;
  readonly capabilities: readonly string[];
}

/**
 * The other side of a connection, as described in the handshake. Only `identity` is authenticated;
 * the other fields are the peer's own claims.
 */
export interface PeerInfo extends Identity {
  readonly limits: PeerLimits;
  /** The negotiated minor version, which is the lower of the two. */
  readonly protocolMinor: number;
  /** "host:port", or "unix" for a Unix socket. */
  readonly address: string;
  /**
   * The identity of a client, as authenticated by the server's `auth`. A server is identified by
   * its certificate instead.
   */
  readonly identity: AuthIdentity;
  /** True if the client reaches this server through another one. `address` is then the other one's. */
  readonly isTunneled?: boolean;
}

/** The reason for rejecting a handshake. All three fields are sent to the peer. */
export interface Rejection {
  readonly status: Status;
  readonly code: string;
  readonly message: string;
}

/** The rejection of a peer that violated the protocol. */
export interface Violation extends Rejection {
  readonly isHttp?: true;
}

/** The address of a server: a TCP host and port, or the path of a Unix socket. */
export type Address = { readonly host: string; readonly port: number } | { readonly path: string };

import type { Socket } from "node:net";

/** The authenticated identity of a peer. */
export interface AuthIdentity {
  /** "anonymous", "token", "scram" or "mtls". A custom mechanism may use another value. */
  readonly kind: string;
  /** Empty for "anonymous". */
  readonly name: string;
}

export const ANONYMOUS: AuthIdentity = Object.freeze({ kind: "anonymous", name: "" });

/** The connection that a mechanism authenticates. */
export interface AuthContext {
  /** A net.Socket, or a tls.TLSSocket that has completed its handshake. */
  readonly socket: Socket;
}

/** The server's result for one authentication message from the client. */
export type ServerStep =
  /** The client must respond to `data`. */
  | { readonly kind: "challenge"; readonly data: Uint8Array }
  /** The client is authenticated. `data` is the final message, which may authenticate the server. */
  | { readonly kind: "accept"; readonly identity: AuthIdentity; readonly data: Uint8Array }
  /** `reason` is only logged locally. The client learns only that authentication failed. */
  | { readonly kind: "reject"; readonly reason: string };

/** The server side of one authentication. */
export interface ServerExchange {
  /**
   * The user name that the client claims, or null until it is known. Login failures are limited per
   * user. If this is undefined, all failures at one address count together.
   */
  readonly user?: string | null;
  /** Processes a message from the client. `data` is valid only during the call. An error rejects the client. */
  step(data: Buffer): ServerStep | Promise<ServerStep>;
}

/**
 * A mechanism with which a server authenticates its clients. It may exchange any number of challenges
 * within `handshakeTimeoutMs` and 64 KiB. Its failures are counted per address, and also per user if the
 * exchange sets `user`.
 */
export interface ServerMechanism {
  /** The SASL name on the wire: 1 to 20 upper-case letters, digits, dashes and underscores. */
  readonly name: string;
  /**
   * False for credentials that cannot be guessed, such as random tokens and certificates. They are
   * exempt from the login limit. Default: true.
   */
  readonly isGuessable?: boolean;
  start(context: AuthContext): ServerExchange;
}

/** The client side of one authentication. */
export interface ClientExchange {
  /** Returns the initial message, which is sent with the first frame. */
  first(): Uint8Array;
  /** Responds to a challenge, which is valid only during the call. Throws an AuthFailure to abort. */
  step(challenge: Buffer): Uint8Array | Promise<Uint8Array>;
  /** Verifies the server's final message. Throws an AuthFailure if it is invalid. */
  finish(data: Buffer): void;
}

/** The credentials of a client. A client with credentials rejects a server that skips authentication. */
export interface ClientCredentials {
  /** The name of the server's mechanism. */
  readonly name: string;
  /** Whether an eavesdropper could reuse the credentials. If so, they are sent only over TLS and Unix sockets. */
  readonly isReplayable: boolean;
  start(): ClientExchange;
}

/** Thrown by an exchange to abort authentication. `reason` is a short text for logs. */
export class AuthFailure extends Error {
  override readonly name = "AuthFailure" as const;
  readonly reason: string;

  constructor(reason: string) {
    super(reason);
    this.reason = reason;
  }
}

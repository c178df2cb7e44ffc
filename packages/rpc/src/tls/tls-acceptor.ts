import { createServer, type Server, type TLSSocket } from "node:tls";
import { RpcError } from "../errors.ts";
import { tlsError } from "../socket/socket-error.ts";
import { contextOptions, serverContext, type ServerTls } from "./tls-options.ts";
import type { Socket } from "node:net";

export interface TlsAcceptorEvents {
  /** The TLS handshake has completed. `distrust` is the reason if a required client certificate is not trusted. */
  onSecure(socket: TLSSocket, distrust: string | null): void;
  /** The socket is destroyed. */
  onFailed(error: RpcError, socket: Socket): void;
}

/** Performs the TLS handshake on accepted sockets. Keys can be reloaded for later sockets. */
export class TlsAcceptor {
  readonly #tls: Server;
  #clientCertificate: NonNullable<ServerTls["clientCertificate"]>;

  /** The options must already be validated. `handshakeTimeoutMs` limits the TLS handshake. */
  constructor(options: ServerTls, handshakeTimeoutMs: number, events: TlsAcceptorEvents) {
    this.#clientCertificate = options.clientCertificate ?? "ignore";
    this.#tls = createServer({
      ...contextOptions(options),
      handshakeTimeout: handshakeTimeoutMs,
      requestCert: this.#clientCertificate !== "ignore",
      // Checked later instead, so that the client receives the reason, which TLS would not send.
      rejectUnauthorized: false,
    });
    this.#tls.on("secureConnection", (socket) => {
      const isRequired = this.#clientCertificate === "required";
      const distrust = isRequired && !isTrusted(socket) ? distrustOf(socket) : null;
      events.onSecure(socket, distrust);
    });
    this.#tls.on("tlsClientError", (error, socket) => {
      // After a reset, only the underlying socket still knows the address.
      const raw = (socket as { readonly _parent?: Socket })._parent ?? socket;
      const address = raw.remoteAddress ?? "a client";
      socket.destroy();
      events.onFailed(tlsError(address, error), raw);
    });
  }

  /** Leads to either `onSecure` or `onFailed`. */
  accept(socket: Socket): void {
    this.#tls.emit("connection", socket);
  }

  /**
   * Replaces the keys and certificates for new connections. Throws DT_RPC_OPTIONS, in which case nothing has changed.
   */
  reload(options: ServerTls): void {
    const problems: string[] = [];
    serverContext(options, problems);
    const asks = (options.clientCertificate ?? "ignore") !== "ignore";
    if (asks !== (this.#clientCertificate !== "ignore")) {
      problems.push('tls.clientCertificate: changing to or from "ignore" requires a new server');
    }
    if (problems.length > 0) {
      throw new RpcError({ code: "DT_RPC_OPTIONS", problems });
    }
    this.#tls.setSecureContext(contextOptions(options));
    this.#clientCertificate = options.clientCertificate ?? "ignore";
  }
}

/**
 * Some supported Node versions report a resumed TLS 1.3 session as authorized although no
 * certificate was ever presented.
 */
function isTrusted(socket: TLSSocket): boolean {
  return socket.authorized && socket.getPeerX509Certificate() !== undefined;
}

function distrustOf(socket: TLSSocket): string {
  // Typed as an Error, but it is a string on the server side.
  const reason: unknown = socket.authorizationError;
  return typeof reason === "string" ? reason : "no trusted certificate";
}

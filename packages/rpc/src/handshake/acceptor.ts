import { ignore } from "@dt/codec/internal";
import { ServerHandshake } from "./server-handshake.ts";
import { ServerAuth } from "../auth/server-auth.ts";
import { RpcError } from "../errors.ts";
import { encodeRejection } from "./handshake-frame.ts";
import { LINGER_MS, closeGracefully } from "../socket/graceful-close.ts";
import { Status } from "../wire/status.ts";
import { TlsAcceptor } from "../tls/tls-acceptor.ts";
import type { Socket } from "node:net";
import type { ConnectionRejectionCode } from "../wire/response-code.ts";
import type { AsyncOnHandshake } from "./handshake.ts";
import { announcing, type ResolvedServerOptions } from "../options.ts";
import type { PeerInfo, Rejection } from "./peer.ts";
import type { ServerTls } from "../tls/tls-options.ts";

const FULL = rejection(
  Status.flowControl,
  "DT_RPC_TOO_MANY_CONNECTIONS",
  "the server has reached its connection limit",
);
const NO_FILES = rejection(
  Status.flowControl,
  "DT_RPC_TOO_MANY_CONNECTIONS",
  "the server has no file descriptors left for connections",
);
const TOO_MANY_HANDSHAKES = rejection(
  Status.flowControl,
  "DT_RPC_TOO_MANY_HANDSHAKES",
  "too many handshakes are in progress, and this one was the oldest",
);
const STOPPING = rejection(Status.stopping, "DT_RPC_STOPPING", "the server is stopping");
/** The most rejected sockets that stay open to receive the reason. Further ones are closed immediately. */
const MAX_LINGERING = 1024;

export interface AcceptorDeps {
  readonly options: ResolvedServerOptions;
  readonly onHandshake: AsyncOnHandshake;
  readonly capabilities?: (() => readonly string[]) | undefined;
  /** The socket is paused, and still holds the bytes that follow the handshake. */
  onPeer(socket: Socket, peer: PeerInfo): void;
  onFailed(error: RpcError, address: string): void;
}

/** Manages a server's sockets until their handshake completes, and enforces the connection limit. */
export class Acceptor {
  readonly #deps: AcceptorDeps;
  readonly #auth: ServerAuth | null;
  readonly #acceptor: TlsAcceptor | null;
  /** All open sockets, except those that were rejected on accept. */
  readonly #sockets = new Set<Socket>();
  /** Sockets in the TLS handshake by address and port, oldest first. Unix sockets are not included. */
  readonly #securing = new Map<string, Socket>();
  /** The RPC handshakes in progress, oldest first. */
  readonly #arriving = new Map<Socket, ServerHandshake>();
  #lingering = 0;
  #isStopping = false;

  constructor(deps: AcceptorDeps) {
    const { auth, tls, handshakeTimeoutMs } = deps.options;
    this.#deps = deps;
    this.#auth = auth === null ? null : new ServerAuth(auth);
    this.#acceptor =
      tls === null
        ? null
        : new TlsAcceptor(tls, handshakeTimeoutMs, {
            onSecure: (socket, distrust) => this.#onSecure(socket, distrust),
            onFailed: (error, socket) => deps.onFailed(error, addressOf(socket)),
          });
  }

  /** Handles a newly accepted socket. */
  readonly take = (socket: Socket): void => {
    const isFull = this.#sockets.size >= this.#deps.options.maxConnections;
    if (this.#isStopping || isFull) {
      this.#reject(socket, this.#isStopping ? STOPPING : FULL);
      return;
    }
    this.#makeRoom();
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    if (this.#acceptor === null) {
      this.#startHandshake(socket);
    } else {
      this.#secure(this.#acceptor, socket);
    }
  };

  /** Rejects a socket because the process is short of file descriptors. */
  readonly rejectForFiles = (socket: Socket): void => {
    this.#reject(socket, this.#isStopping ? STOPPING : NO_FILES);
  };

  /** At the limit, aborts the oldest TLS handshake or the oldest RPC handshake, whichever kind has more. */
  #makeRoom(): void {
    if (this.#securing.size + this.#arriving.size < this.#deps.options.maxHandshakes) {
      return;
    }
    if (this.#securing.size > this.#arriving.size) {
      const [oldest] = this.#securing.values();
      // Without an error, it would be logged as closed by the client.
      const { code, message } = TOO_MANY_HANDSHAKES;
      oldest?.destroy(Object.assign(new Error(message), { code }));
    } else {
      const [oldest] = this.#arriving.values();
      oldest?.abort(TOO_MANY_HANDSHAKES);
    }
  }

  #secure(acceptor: TlsAcceptor, socket: Socket): void {
    const key = keyOf(socket);
    if (key !== null) {
      this.#securing.set(key, socket);
      socket.once("close", () => {
        // A new socket may reuse the address before this one emits "close".
        if (this.#securing.get(key) === socket) {
          this.#securing.delete(key);
        }
      });
    }
    socket.on("error", ignore);
    acceptor.accept(socket);
  }

  /** Aborts the handshakes in progress and rejects new sockets. */
  stop(): void {
    this.#isStopping = true;
    for (const socket of this.#arriving.keys()) {
      socket.destroy();
    }
  }

  /** Destroys all remaining sockets, such as those in a TLS handshake. */
  destroy(): void {
    for (const socket of this.#sockets) {
      socket.destroy();
    }
  }

  /** Throws DT_RPC_OPTIONS. */
  reloadTls(tls: ServerTls): void {
    if (this.#acceptor === null) {
      throw new RpcError({
        code: "DT_RPC_OPTIONS",
        problems: ["tls: this server was created without TLS"],
      });
    }
    this.#acceptor.reload(tls);
  }

  #onSecure(socket: Socket, distrust: string | null): void {
    this.#securing.delete(keyOf(socket) ?? "");
    if (this.#isStopping) {
      this.#reject(socket, STOPPING);
    } else if (distrust === null) {
      this.#startHandshake(socket);
    } else {
      const message = `invalid client certificate: ${distrust}`;
      this.#reject(socket, rejection(Status.unauthenticated, "DT_RPC_CERTIFICATE", message));
    }
  }

  #startHandshake(socket: Socket): void {
    const { options, onHandshake, capabilities } = this.#deps;
    const address = addressOf(socket);
    const handshake = new ServerHandshake({
      socket,
      options: announcing(options, ...(capabilities?.() ?? [])),
      onHandshake,
      auth: this.#auth,
      onDone: (peer) => {
        this.#arriving.delete(socket);
        this.#deps.onPeer(socket, peer);
      },
      onFailed: (error) => {
        this.#arriving.delete(socket);
        this.#deps.onFailed(error, address);
      },
    });
    this.#arriving.set(socket, handshake);
    handshake.listen();
  }

  /** A TLS client gets no reason before the TLS handshake, because it could not read it. */
  #reject(socket: Socket, why: Rejection): void {
    const address = addressOf(socket);
    // Errors of a rejected connection are ignored.
    socket.on("error", ignore);
    const isMute = this.#acceptor !== null && this.#isRaw(socket);
    if (isMute || this.#lingering >= MAX_LINGERING) {
      socket.destroy();
    } else {
      this.#lingering++;
      socket.once("close", () => this.#lingering--);
      closeGracefully(socket, encodeRejection(0, why), LINGER_MS);
    }
    const { code: reason, message: fact } = why;
    this.#deps.onFailed(new RpcError({ code: "DT_RPC_REJECTED", reason, fact }), address);
  }

  #isRaw(socket: Socket): boolean {
    return !("encrypted" in socket);
  }
}

/** A TLS socket has the same key as its underlying socket. Null for a Unix socket. */
function keyOf({ remoteAddress, remotePort }: Socket): string | null {
  return remoteAddress === undefined ? null : `${remoteAddress} ${remotePort ?? 0}`;
}

/** A closed socket knows its address only if it was read before. */
function addressOf({ remoteAddress, remotePort }: Socket): string {
  return remoteAddress === undefined ? "unknown" : `${remoteAddress}:${remotePort}`;
}

function rejection(status: Status, code: ConnectionRejectionCode, message: string): Rejection {
  return { status, code, message };
}

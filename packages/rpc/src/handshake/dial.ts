import { connect as connectSocket, isIP, type Socket } from "node:net";
import {
  checkServerIdentity,
  connect as connectTls,
  type ConnectionOptions,
  type SecureContext,
} from "node:tls";
import { ignore } from "@dt/codec/internal";
import { RpcError } from "../errors.ts";
import { ClientHandshake } from "./client-handshake.ts";
import { describeAddress, type ResolvedClientOptions } from "../options.ts";
import { firstLookup, sharedLookup } from "../socket/shared-lookup.ts";
import { connectError, tlsError, tlsHandshakeError } from "../socket/socket-error.ts";
import type { AsyncOnHandshake } from "./handshake.ts";
import type { PeerInfo } from "./peer.ts";

/** The cause of a connect timeout. Unlike TCP's handshake, that of TLS needs full-size packets. */
export class TlsStallError extends Error {}

export interface DialDeps {
  /** The client's first attempt. */
  readonly isFirst?: boolean;
  readonly options: ResolvedClientOptions;
  readonly onHandshake: AsyncOnHandshake;
  /** Null without TLS. */
  readonly secureContext: SecureContext | null;
  /** An open tunnel to the address, which the attempt uses instead of a new socket. */
  readonly tunnel?: Socket;
  /** The socket is paused, and still holds the bytes that follow the handshake. */
  readonly onDone: (socket: Socket, peer: PeerInfo) => void;
  readonly onFailed: (error: RpcError) => void;
}

/** One connection attempt, including the handshake. Exactly one of the two callbacks is called, once. */
export class Dial {
  readonly #deps: DialDeps;
  /** Null if the socket could not be created. */
  readonly #socket: Socket | null;
  readonly #timer: NodeJS.Timeout;
  readonly #responseTimer: NodeJS.Timeout | undefined;
  #error: RpcError | null = null;
  #awaitsTls = false;

  constructor(deps: DialDeps) {
    this.#deps = deps;
    const { connectTimeoutMs, firstResponseTimeoutMs: responseMs } = deps.options;
    this.#timer = setTimeout(() => this.#onTimeout(connectTimeoutMs), connectTimeoutMs);
    this.#socket = this.#open();
    this.#socket?.once("connect", () => (this.#awaitsTls = deps.secureContext !== null));
    this.#socket?.once("secureConnect", () => (this.#awaitsTls = false));
    if (responseMs !== undefined) {
      // A tunnel has already read the handshake of its gateway.
      const before = this.#socket?.bytesRead;
      const check = (): unknown =>
        this.#socket?.bytesRead === before && this.#onTimeout(responseMs);
      this.#responseTimer = setTimeout(check, responseMs);
      this.#socket?.once("connect", () => this.#responseTimer?.refresh());
      this.#socket?.once("secureConnect", () => clearTimeout(this.#responseTimer));
    }
  }

  #open(): Socket | null {
    const event = this.#deps.secureContext === null ? "connect" : "secureConnect";
    try {
      const socket = openSocket(this.#deps);
      socket.on("error", this.#onError);
      socket.on("close", this.#onClose);
      if (socket === this.#deps.tunnel) {
        queueMicrotask(() => socket.destroyed || this.#onConnect(socket.resume()));
      }
      return socket.on(event, () => this.#onConnect(socket));
    } catch (error) {
      // For example an invalid address. The attempt fails asynchronously, like any other.
      this.#error = connectError(describeAddress(this.#deps.options.address), error);
      setImmediate(this.#onClose);
      return null;
    }
  }

  /** No server has accepted the socket yet. */
  get isConnecting(): boolean {
    return this.#socket?.connecting === true;
  }

  /** Aborts the attempt. `onFailed` is called with DT_RPC_CLOSED once the socket has closed. */
  abort(): void {
    this.#error = new RpcError({ code: "DT_RPC_CLOSED", wasSent: false });
    this.#socket?.destroy();
  }

  #onTimeout(timeoutMs: number): void {
    const address = describeAddress(this.#deps.options.address);
    const options = this.#awaitsTls
      ? { cause: new TlsStallError("the server accepted the connection, but TLS stalled") }
      : {};
    this.#error = new RpcError({ code: "DT_RPC_CONNECT_TIMEOUT", address, timeoutMs }, options);
    this.#socket?.destroy();
  }

  readonly #onError = (error: Error): void => {
    const address = describeAddress(this.#deps.options.address);
    // A tunnel is connected from the start.
    const { tunnel, secureContext } = this.#deps;
    const isInTls = this.#awaitsTls || (tunnel !== undefined && secureContext !== null);
    this.#error ??= isInTls ? tlsHandshakeError(address, error) : connectError(address, error);
  };

  readonly #onClose = (): void => {
    this.#fail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
  };

  #onConnect(socket: Socket): void {
    const { options, onHandshake } = this.#deps;
    socket.off("error", this.#onError);
    socket.off("close", this.#onClose);
    new ClientHandshake({
      credentials: options.auth,
      socket,
      options,
      onHandshake,
      onDone: (peer) => {
        clearTimeout(this.#timer);
        clearTimeout(this.#responseTimer);
        this.#deps.onDone(socket, peer);
      },
      onFailed: (error) => this.#fail(this.#withoutConnection(error, socket)),
    }).listen();
  }

  /** Reports a socket that closed during the handshake as a failure to connect. */
  #withoutConnection(error: RpcError, socket: Socket): RpcError {
    const { fault } = error;
    const address = describeAddress(this.#deps.options.address);
    const closed = {
      code: "DT_RPC_CONNECT",
      address,
      ...(this.#deps.secureContext === null && socket.bytesRead === 0 && { mayNeedTls: true }),
    } as const;
    if (fault.code === "DT_RPC_CONNECTION_LOST") {
      return new RpcError({ ...closed, errno: "EOF" }, { cause: error });
    }
    if (fault.code !== "DT_RPC_SOCKET") {
      return error;
    }
    // With TLS 1.3, a server rejects a certificate after the client has completed its handshake.
    return fault.errno.startsWith("ERR_SSL_")
      ? tlsError(address, error.cause)
      : new RpcError({ ...closed, errno: fault.errno }, { cause: error.cause });
  }

  /** A local abort or timeout takes precedence over the socket error that it causes. */
  #fail(error: RpcError): void {
    clearTimeout(this.#timer);
    clearTimeout(this.#responseTimer);
    this.#deps.onFailed(this.#error ?? error);
  }
}

function openSocket({ options, secureContext, tunnel, isFirst }: DialDeps): Socket {
  const { address, lookup, tls } = options;
  const target = { ...address, lookup: lookup ?? (isFirst === true ? firstLookup : sharedLookup) };
  if (secureContext === null) {
    return tunnel ?? connectSocket({ ...target, noDelay: true });
  }
  const socket = connectTls({
    ...target,
    ...(tunnel && { socket: tunnel.on("error", ignore) }),
    secureContext,
    // Otherwise NODE_TLS_REJECT_UNAUTHORIZED in the environment would decide.
    rejectUnauthorized: true,
    ...expectedName(tls?.serverName),
  });
  socket.setNoDelay(true);
  return socket;
}

/** Node sends `servername` as SNI, which must not be an IP address (RFC 6066). */
function expectedName(name: string | undefined): ConnectionOptions {
  if (name === undefined) {
    return {};
  }
  return isIP(name) === 0
    ? { servername: name }
    : { checkServerIdentity: (_host, certificate) => checkServerIdentity(name, certificate) };
}

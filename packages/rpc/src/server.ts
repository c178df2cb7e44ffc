import { Acceptor } from "./handshake/acceptor.ts";
import { checkDeps } from "./util/check-deps.ts";
import { CommandTable } from "./incoming/command-table.ts";
import { Connection } from "./connection/connection.ts";
import { IdleWatch } from "./connection/idle-watch.ts";
import { Counters } from "./counters.ts";
import { processWheel } from "./util/deadline-wheel.ts";
import { drainTimeOf } from "./connection/drain-time.ts";
import { ErrorLog } from "./logging/error-log.ts";
import { GuardedLogger } from "./logging/guarded-logger.ts";
import { RepeatLog } from "./logging/repeat-log.ts";
import { Listeners } from "./util/listeners.ts";
import { GroupDispatcher } from "./incoming/group-dispatcher.ts";
import { acceptEveryone, isCallbackFailure, type AsyncOnHandshake } from "./handshake/handshake.ts";
import { callChain, type CallChain } from "./interceptor/call-chain.ts";
import { requestChain, type RequestChain } from "./interceptor/request-chain.ts";
import { loggerOf, type Logger } from "./logging/logger.ts";
import { CALLBACK, checker } from "./util/option-check.ts";
import { resolveServerOptions, type ResolvedServerOptions, type ServerOptions } from "./options.ts";
import { addService, type ServiceOptions } from "./service/add-service.ts";
import { Listener } from "./socket/listener.ts";
import { isHangUp } from "./socket/socket-error.ts";
import type { Socket } from "node:net";
import { relay, requestedTunnel } from "./tunnel/relay.ts";
import { type HostPort, is } from "@dt/codec/internal";
import type { Callback } from "./util/callback.ts";
import type { CloseOptions } from "./api.ts";
import type { Interceptor } from "./interceptor/interceptor.ts";
import type { Address, PeerInfo } from "./handshake/peer.ts";
import type { ServiceDefinition } from "./service/service-definition.ts";
import type { ServiceImplementation } from "./service/service-implementation.ts";
import { RpcError } from "./errors.ts";
import type { ServerTls } from "./tls/tls-options.ts";
import type * as api from "./api.ts";

/** The optional second argument of `RpcServer`: logging, interceptors and hooks. */
export interface ServerDeps {
  /** A logger such as pino, or null for silence. Default: warnings and errors go to standard error. */
  readonly logger?: Logger | null | undefined;
  /** Interceptors for the requests and calls of every connection. Default: none. */
  readonly interceptors?: readonly Interceptor[];
  /** Accepts or rejects each client during the handshake. Default: accept all. */
  readonly onHandshake?: AsyncOnHandshake;
  /**
   * Selects the peers that share the memory budget and a limited part of each event loop turn. At either limit, the server
   * stops reading from them. Default: none.
   */
  readonly isThrottled?: (peer: PeerInfo) => boolean;
  /** Returns further capabilities for each handshake. @internal */
  readonly capabilities?: () => readonly string[];
  /** Returns the server with this address if clients may have a tunnel to it. @internal */
  readonly tunnelTarget?: (address: string) => HostPort | undefined;
}

/** The least time for a client to leave a tunnel when the server drains. Its calls in flight wait for another server. */
const TUNNEL_DRAIN_MS = 5000;

/** A listener for `RpcServer.onConnection`. */
export type ConnectionListener = (connection: api.Connection) => void;

/** Accepts connections and serves the commands and groups registered on it. */
export class RpcServer {
  /** The handlers for requests that have no group id. */
  readonly commands: api.CommandTable = new CommandTable();
  /** The handlers for requests to groups. */
  readonly groups: GroupDispatcher = new GroupDispatcher();
  readonly counters: Counters = new Counters();
  readonly #options: ResolvedServerOptions;
  readonly #logger: Logger;
  readonly #errorLog: ErrorLog;
  readonly #failureLog: RepeatLog;
  readonly #hangUpLog = new RepeatLog((facts, message) => this.#logger.info(facts, message), {
    message: "client closed the connection during the handshake",
  });
  readonly #requestChain: RequestChain | null;
  readonly #callChain: CallChain | null;
  readonly #isThrottled: ServerDeps["isThrottled"];
  readonly #tunnelTarget: ServerDeps["tunnelTarget"];
  readonly #acceptor: Acceptor;
  readonly #listener: Listener;
  readonly #connections = new Set<api.Connection>();
  /** The clients' sockets of the tunnels that this server relays. */
  readonly #tunnels = new Set<Socket>();
  readonly #tunnelsEnded = new IdleWatch(() => this.#tunnels.size === 0);
  readonly #listeners: Listeners<[connection: api.Connection]>;
  readonly #rejectionListeners: Listeners<[error: RpcError]>;
  /** Set once `close` was called. */
  #closing: Promise<void> | null = null;

  constructor(options: ServerOptions = {}, deps: ServerDeps = {}) {
    this.#options = resolveServerOptions(options);
    checkDeps(deps, { isThrottled: CALLBACK });
    this.#isThrottled = deps.isThrottled;
    this.#tunnelTarget = deps.tunnelTarget;
    this.#logger = deps.logger
      ? new GuardedLogger(deps.logger, this.counters)
      : loggerOf(deps.logger);
    const errorLog = new ErrorLog(this.#logger);
    this.#errorLog = errorLog;
    this.#failureLog = new RepeatLog((facts, message) => this.#logger.warn(facts, message), {
      message: "handshake failed",
    });
    this.#listeners = new Listeners("onConnection", this.counters, errorLog);
    this.#rejectionListeners = new Listeners("onRefused", this.counters, errorLog);
    this.#requestChain = requestChain(deps.interceptors ?? [], this.counters, errorLog);
    this.#callChain = callChain(deps.interceptors ?? [], this.counters, errorLog);
    this.#acceptor = new Acceptor({
      options: this.#options,
      onHandshake: deps.onHandshake ?? acceptEveryone,
      capabilities: deps.capabilities,
      onPeer: (socket, peer) => this.#onPeer(socket, peer),
      onFailed: (error, address) => this.#onFailed(error, address),
    });
    const { take, rejectForFiles } = this.#acceptor;
    this.#listener = new Listener(take, rejectForFiles, this.#logger);
  }

  /** The established connections. */
  get connections(): ReadonlySet<api.Connection> {
    return this.#connections;
  }

  /**
   * Adds a listener for each connection that completes its handshake. It runs before any request is
   * handled. If it throws, the connection closes with DT_RPC_LISTENER.
   */
  onConnection(listener: Callback<Parameters<ConnectionListener>>): void {
    this.#listeners.add(listener);
  }

  /** Serves a typed service without a group. Use the `addService` function for other command tables. */
  addService<D extends ServiceDefinition>(
    definition: D,
    implementation: ServiceImplementation<D>,
    options: ServiceOptions<D> = {},
  ): void {
    addService(this.commands, definition, implementation, options);
  }

  /** Adds a listener for connections that close before their handshake completes. */
  onRefused(listener: Callback<[error: RpcError]>): void {
    this.#rejectionListeners.add(listener);
  }

  /**
   * Starts listening, and resolves with the bound address. Port 0 picks a free port. A stale Unix socket file is
   * replaced. Rejects with DT_RPC_LISTEN, also if the server is closed in the meantime. A server can listen only once.
   * The host is required: `"::"` or `"0.0.0.0"` selects all interfaces.
   *
   * Workers of `node:cluster` share the address, as with `node:net`. With `exclusive`, it belongs to this process alone.
   */
  listen(address: Address & { readonly exclusive?: boolean }): Promise<Address> {
    return this.#listener.listen(address);
  }

  /**
   * Serves a socket that was accepted elsewhere, such as by a listener shared with HTTP. The socket
   * must deliver the peer's bytes from the first one, and have no other readers. With TLS, nothing
   * may have been read from it. This does not require `listen`.
   */
  accept(socket: Socket): void {
    this.#acceptor.take(socket);
  }

  /**
   * Replaces the keys and certificates for new connections. Existing ones are not affected. Throws
   * DT_RPC_OPTIONS, in which case nothing has changed. To start or stop requesting client certificates,
   * create a new server.
   */
  reloadTls(tls: ServerTls): void {
    checker.check({ tls }, { tls: is.object });
    this.#acceptor.reloadTls(tls);
  }

  /**
   * Stops accepting connections, notifies the peers, waits up to `drainMs` for requests and calls in flight, and closes
   * all connections. With the default of 0, calls in flight fail. Throws a RangeError if `drainMs` is NaN.
   */
  close(options: CloseOptions = {}): Promise<void> {
    this.#closing ??= this.#close({ drainMs: drainTimeOf(options) });
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(options: { readonly drainMs: number }): Promise<void> {
    const stopped = this.#listener.close();
    this.#acceptor.stop();
    await Promise.all([
      ...[...this.#connections].map((connection) => connection.close(options)),
      this.#tunnelsEnded.wait(options.drainMs > 0 ? Math.max(options.drainMs, TUNNEL_DRAIN_MS) : 0),
    ]);
    this.#acceptor.destroy();
    await stopped;
    this.#failureLog.flush();
    this.#hangUpLog.flush();
  }

  #onFailed(error: RpcError, address: string): void {
    this.counters.handshakesFailed++;
    if (isCallbackFailure(error)) {
      this.counters.callbackErrors++;
      this.#errorLog.report(
        error.cause,
        { code: error.code, address },
        "handshake callback failed",
      );
    } else if (isHangUp(error)) {
      // A client that tries several servers does this. So does one that distrusts the certificate, and it reports that itself.
      this.#hangUpLog.note("", { address });
    } else {
      // The message may contain the client's port, which differs on every connection.
      this.#failureLog.note(error.message.replaceAll(/:\d+/gu, ""), { err: error, address });
    }
    this.#rejectionListeners.emit(error);
  }

  /** If the callback fails, the peer is throttled. */
  #throttles(peer: PeerInfo): boolean {
    try {
      return this.#isThrottled?.(peer) === true;
    } catch (error) {
      this.counters.callbackErrors++;
      this.#errorLog.report(error, {}, "isThrottled failed");
      return true;
    }
  }

  #onPeer(socket: Socket, peer: PeerInfo): void {
    const address = this.#tunnelTarget === undefined ? null : requestedTunnel(peer);
    if (address !== null) {
      const target = this.#tunnelTarget?.(address);
      if (target === undefined) {
        socket.destroy();
        const fact = "the client asked for a tunnel to an address that is not a member's";
        this.#onFailed(
          new RpcError({ code: "DT_RPC_REJECTED", reason: "DT_RPC_DENIED", fact }),
          peer.address,
        );
      } else {
        this.#tunnels.add(socket);
        socket.once("close", () => {
          this.#tunnels.delete(socket);
          this.#tunnelsEnded.check();
        });
        relay(socket, target);
      }
      return;
    }
    const connection = new Connection({
      socket,
      peer,
      commands: this.commands,
      groups: this.groups,
      options: this.#options,
      counters: this.counters,
      logger: this.#logger,
      errorLog: this.#errorLog,
      wheel: processWheel,
      requestChain: this.#requestChain,
      callChain: this.#callChain,
      authorize: this.#options.authorize,
      isThrottled: this.#throttles(peer),
      isAccepted: true,
      onLeaving() {},
    });
    this.#connections.add(connection);
    connection.onClose(() => {
      this.#connections.delete(connection);
    });
    this.#listeners.emitOr(connection.onListenerFailed, connection);
  }
}

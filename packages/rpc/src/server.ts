import { Acceptor } from "./handshake/acceptor.ts";
import { checkDeps } from "./util/check-deps.ts";
import { CommandTable } from "./incoming/command-table.ts";
import { Connection } from "./connection/connection.ts";
import { Counters } from "./counters.ts";
import { processWheel } from "./util/deadline-wheel.ts";
import { drainTimeOf } from "./connection/drain-time.ts";
import { ErrorLog } from "./logging/error-log.ts";
import { GuardedLogger } from "./logging/guarded-logger.ts";
import { Listeners } from "./util/listeners.ts";
import { GroupDispatcher } from "./incoming/group-dispatcher.ts";
import { acceptEveryone, isFaultOfProgram, type AsyncOnHandshake } from "./handshake/handshake.ts";
import { callChain, type CallChain } from "./interceptor/call-chain.ts";
import { requestChain, type RequestChain } from "./interceptor/request-chain.ts";
import { SILENT_LOGGER, type Logger } from "./logging/logger.ts";
import { checker } from "./util/option-check.ts";
import { resolveServerOptions, type ResolvedServerOptions, type ServerOptions } from "./options.ts";
import { addService, type ServiceOptions } from "./service/add-service.ts";
import { Listener } from "./socket/listener.ts";
import type { Socket } from "node:net";
import { is } from "@dt/codec/internal";
import type { Callback } from "./util/callback.ts";
import type { CloseOptions } from "./api.ts";
import type { Interceptor } from "./interceptor/interceptor.ts";
import type { Address, PeerInfo } from "./handshake/peer.ts";
import type { ServiceDefinition } from "./service/service-definition.ts";
import type { ServiceImplementation } from "./service/service-implementation.ts";
import type { RpcError } from "./errors.ts";
import type { ServerTls } from "./tls/tls-options.ts";
import type * as api from "./api.ts";

export interface ServerDeps {
  readonly logger?: Logger;
  /** What sees the requests and calls of every connection. Default: nothing. */
  readonly interceptors?: readonly Interceptor[];
  /** Judges each peer after it has introduced itself. Default: all are accepted. */
  readonly onHandshake?: AsyncOnHandshake;
}

export type ConnectionListener = (connection: api.Connection) => void;

/** Accepts connections and serves the commands and groups registered on it. */
export class RpcServer {
  /** Handlers of group 0. */
  readonly commands: api.CommandTable = new CommandTable();
  readonly groups: GroupDispatcher = new GroupDispatcher();
  readonly counters: Counters = new Counters();
  readonly #options: ResolvedServerOptions;
  readonly #logger: Logger;
  readonly #errorLog: ErrorLog;
  readonly #requestChain: RequestChain | null;
  readonly #callChain: CallChain | null;
  readonly #acceptor: Acceptor;
  readonly #listener: Listener;
  readonly #connections = new Set<api.Connection>();
  readonly #listeners: Listeners<[connection: api.Connection]>;
  readonly #refusalListeners: Listeners<[error: RpcError]>;
  /** Set once `close` was called. */
  #closing: Promise<void> | null = null;

  constructor(options: ServerOptions = {}, deps: ServerDeps = {}) {
    this.#options = resolveServerOptions(options);
    checkDeps(deps);
    const logger = deps.logger ?? null;
    this.#logger = logger === null ? SILENT_LOGGER : new GuardedLogger(logger, this.counters);
    const errorLog = new ErrorLog(this.#logger);
    this.#errorLog = errorLog;
    this.#listeners = new Listeners("onConnection", this.counters, errorLog);
    this.#refusalListeners = new Listeners("onRefused", this.counters, errorLog);
    this.#requestChain = requestChain(deps.interceptors ?? [], this.counters, errorLog);
    this.#callChain = callChain(deps.interceptors ?? [], this.counters, errorLog);
    this.#acceptor = new Acceptor({
      options: this.#options,
      onHandshake: deps.onHandshake ?? acceptEveryone,
      onPeer: (socket, peer) => this.#onPeer(socket, peer),
      onFailed: (error) => this.#onFailed(error),
    });
    const { take, refuseForFiles } = this.#acceptor;
    this.#listener = new Listener(take, refuseForFiles, this.#logger);
  }

  get connections(): ReadonlySet<api.Connection> {
    return this.#connections;
  }

  /**
   * Called for each connection when its handshake is through, before any of its requests. One that fails ends the
   * connection: DT_RPC_LISTENER.
   */
  onConnection(listener: Callback<Parameters<ConnectionListener>>): void {
    this.#listeners.add(listener);
  }

  /** Serves a typed service in group 0; `addService` does it in other tables. */
  addService<D extends ServiceDefinition>(
    definition: D,
    implementation: ServiceImplementation<D>,
    options: ServiceOptions<D> = {},
  ): void {
    addService(this.commands, definition, implementation, options);
  }

  /** Called when a connection ends before its handshake is through, with the reason. */
  onRefused(listener: Callback<[error: RpcError]>): void {
    this.#refusalListeners.add(listener);
  }

  /**
   * Starts to accept. Port 0 lets the system choose. A unix socket whose file nobody listens on is
   * taken over. Resolves with the address in use; rejects with DT_RPC_LISTEN, also
   * when it was closed meanwhile. A server listens once.
   */
  listen(address: Address): Promise<Address> {
    return this.#listener.listen(address);
  }

  /**
   * Serves a connection that something else has accepted, such as a listener shared with HTTP: a
   * socket that will give the bytes of the peer from the first one on, and that nothing else listens
   * to. With TLS nothing may have been read of it. `listen` is not needed for it.
   */
  accept(socket: Socket): void {
    this.#acceptor.take(socket);
  }

  /**
   * New connections get these keys and certificates; those there are keep theirs. Throws
   * DT_RPC_OPTIONS, and then all stays as it was.
   */
  reloadTls(tls: ServerTls): void {
    checker.check({ tls }, { tls: is.object });
    this.#acceptor.reloadTls(tls);
  }

  /**
   * Stops accepting, tells the peers, waits up to `drainMs` for what is under way and closes all
   * connections. Default 0: calls under way fail. Throws a RangeError for NaN.
   */
  close(options: CloseOptions = {}): Promise<void> {
    this.#closing ??= this.#close({ drainMs: drainTimeOf(options) });
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(options: CloseOptions): Promise<void> {
    const stopped = this.#listener.close();
    this.#acceptor.stop();
    await Promise.all([...this.#connections].map((connection) => connection.close(options)));
    this.#acceptor.destroy();
    await stopped;
  }

  #onFailed(error: RpcError): void {
    this.counters.handshakesFailed++;
    if (isFaultOfProgram(error)) {
      this.counters.callbackErrors++;
      this.#errorLog.report(
        error.cause,
        { code: error.code },
        "a function of the handshake failed",
      );
    } else {
      this.#logger.warn({ err: error }, "a handshake failed");
    }
    this.#refusalListeners.tell(error);
  }

  #onPeer(socket: Socket, peer: PeerInfo): void {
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
      onLeaving() {},
    });
    this.#connections.add(connection);
    connection.onClose(() => {
      this.#connections.delete(connection);
    });
    this.#listeners.tellOr(connection.onListenerFailed, connection);
  }
}

import { Backoff } from "./connection/backoff.ts";
import type { CallCompletion, Encode } from "./outgoing/call-completion.ts";
import { checkDeps } from "./util/check-deps.ts";
import {
  ConnectWaiters,
  connectOptions,
  type ConnectOptions,
} from "./connection/connect-waiters.ts";
import { waitForServer } from "./connection/wait-for-server.ts";
import { CommandTable } from "./incoming/command-table.ts";
import { Connection } from "./connection/connection.ts";
import { Counters } from "./counters.ts";
import { processWheel } from "./util/deadline-wheel.ts";
import { Dial, type DialDeps } from "./handshake/dial.ts";
import { FallbackDial } from "./tunnel/fallback-dial.ts";
import { drainTimeOf } from "./connection/drain-time.ts";
import { ErrorLog } from "./logging/error-log.ts";
import { GuardedLogger } from "./logging/guarded-logger.ts";
import { Listeners } from "./util/listeners.ts";
import { RpcError, noConnection, withoutStack } from "./errors.ts";
import { GroupDispatcher } from "./incoming/group-dispatcher.ts";
import { acceptEveryone, isCallbackFailure, type AsyncOnHandshake } from "./handshake/handshake.ts";
import { callChain, type CallChain } from "./interceptor/call-chain.ts";
import { requestChain, type RequestChain } from "./interceptor/request-chain.ts";
import { loggerOf, type Logger } from "./logging/logger.ts";
import { CALLBACK, checker } from "./util/option-check.ts";
import {
  announcing,
  describeAddress,
  resolveClientOptions,
  type ClientOptions,
  type ResolvedClientOptions,
} from "./options.ts";
import { Status } from "./wire/status.ts";
import { clientContext, type ClientTls } from "./tls/tls-options.ts";
import { CompletionRunner } from "./outgoing/completion-runner.ts";
import type { LookupFunction, Socket } from "node:net";
import type { SecureContext } from "node:tls";
import { is } from "@dt/codec/internal";
import type { Callback } from "./util/callback.ts";
import type { CallParent } from "./outgoing/call-parent.ts";
import type { CloseOptions } from "./api.ts";
import type { Interceptor } from "./interceptor/interceptor.ts";
import type { PeerInfo } from "./handshake/peer.ts";
import type * as api from "./api.ts";
import { Caller } from "./service/caller.ts";

/** The optional second argument of `RpcClient` and `RpcPool`: logging, interceptors and hooks. */
export interface ClientDeps {
  /** A logger such as pino, or null for silence. Default: warnings and errors go to standard error. */
  readonly logger?: Logger | null | undefined;
  /** Interceptors for the requests and calls of every connection. Default: none. */
  readonly interceptors?: readonly Interceptor[];
  /** Accepts or rejects the server during the handshake. Default: accept. */
  readonly onHandshake?: AsyncOnHandshake;
  /** Returns a number within [0, 1) for the reconnect jitter. Default: Math.random. */
  readonly random?: () => number;
  /** The counters to update. Several clients may share them. Default: new counters. */
  readonly counters?: Counters;
  /** Returns further capabilities for each handshake. @internal */
  readonly capabilities?: () => readonly string[];
  /** Returns a client whose server can relay a tunnel. Not used once the address has been reached directly. @internal */
  readonly gateway?: () => RpcClient | undefined;
}

/**
 * Maintains one connection to one address, and reconnects whenever it is lost, until `close`.
 * Handlers registered on `commands` and `groups` serve requests from the server.
 */
export class RpcClient extends Caller {
  /** The handlers for server requests that have no group id. */
  readonly commands: api.CommandTable = new CommandTable();
  /** The handlers for server requests to groups. */
  readonly groups: GroupDispatcher = new GroupDispatcher();
  readonly counters: Counters;
  readonly #options: ResolvedClientOptions;
  readonly #given: readonly [ClientOptions, ClientDeps];
  readonly #logger: Logger;
  readonly #errorLog: ErrorLog;
  readonly #onHandshake: AsyncOnHandshake;
  readonly #requestChain: RequestChain | null;
  readonly #callChain: CallChain | null;
  readonly #outcome: CompletionRunner;
  readonly #backoff: Backoff;
  readonly #address: string;
  readonly #connectListeners: Listeners<[connection: api.Connection]>;
  readonly #disconnectListeners: Listeners<[error: RpcError | null]>;
  readonly #failureListeners: Listeners<[error: RpcError]>;
  /** The current connection, and those that are draining after a goaway. */
  readonly #connections = new Set<api.Connection>();
  #connection: Connection | null = null;
  /** Null without TLS. */
  #secureContext: SecureContext | null;
  #dial: Dial | FallbackDial | null = null;
  #wasReached = false;
  #retryAtMs = 0;
  #retryTimer: NodeJS.Timeout | null = null;
  readonly #waiters: ConnectWaiters;
  /** The performance.now() time at which the current connection was established. */
  #connectedMs = 0;
  #onDialEnded: (() => void) | null = null;
  /** The last error if an early retry would fail again, otherwise null. */
  #permanentError: RpcError | null = null;
  #isStarted = false;
  #isClosed = false;
  /** Set once `close` was called. */
  #closing: Promise<void> | null = null;

  constructor(options: ClientOptions, deps: ClientDeps = {}) {
    super();
    this.#options = resolveClientOptions(options);
    checkDeps(deps, { random: CALLBACK, counters: is.nullable(is.object) });
    this.#given = [options, deps];
    this.counters = deps.counters ?? new Counters();
    this.#logger = deps.logger
      ? new GuardedLogger(deps.logger, this.counters)
      : loggerOf(deps.logger);
    this.#onHandshake = deps.onHandshake ?? acceptEveryone;
    const errorLog = new ErrorLog(this.#logger);
    this.#errorLog = errorLog;
    this.#connectListeners = new Listeners("onConnect", this.counters, errorLog);
    this.#disconnectListeners = new Listeners("onDisconnect", this.counters, errorLog);
    this.#failureListeners = new Listeners("onAttemptFailed", this.counters, errorLog);
    this.#requestChain = requestChain(deps.interceptors ?? [], this.counters, errorLog);
    this.#callChain = callChain(deps.interceptors ?? [], this.counters, errorLog);
    this.#outcome = new CompletionRunner(this.counters, errorLog);
    const { reconnectMinMs, reconnectMaxMs, address } = this.#options;
    this.#backoff = new Backoff(reconnectMinMs, reconnectMaxMs, deps.random ?? Math.random);
    this.#address = describeAddress(address);
    this.#waiters = new ConnectWaiters(this.#address);
    const { tls } = this.#options;
    this.#secureContext = tls === null ? null : clientContext(tls, []);
  }

  /** Whether `close` was called. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether there is a connection that accepts calls. */
  get isConnected(): boolean {
    return this.#connection !== null && this.#connection.isOpen;
  }

  /** The current connection, or null. */
  get connection(): api.Connection | null {
    return this.#connection;
  }

  /**
   * Resolves when connected. While the server is not up, it retries until `timeoutMs`, and then rejects with
   * DT_RPC_CONNECT_TIMEOUT. Any other error, such as a rejected login or certificate, rejects at once.
   * Either way, the client keeps reconnecting until `close`.
   */
  async connect(options: ConnectOptions = {}): Promise<void> {
    await waitForServer(this.#address, [this], connectOptions(options));
  }

  /**
   * Like `connect`, but it keeps the reconnect delay. Without `timeoutMs`, it rejects with the error of the next attempt. After
   * credentials or certificates were rejected, it rejects with that error immediately, until the next attempt. @internal
   */
  awaitConnection(options: ConnectOptions = {}): Promise<void> {
    if (this.#isClosed) {
      return Promise.reject(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
    }
    if (this.isConnected) {
      return Promise.resolve();
    }
    if (this.#permanentError !== null && this.#retryTimer !== null) {
      return Promise.reject(this.#permanentError);
    }
    const promise = this.#waiters.wait(options);
    if (!this.#isStarted) {
      this.#isStarted = true;
      this.#attempt(true);
    }
    return promise;
  }

  /**
   * Adds a listener for each new connection. It runs before any frame from the peer is handled. If
   * it throws, the connection closes with DT_RPC_LISTENER.
   */
  onConnect(listener: Callback<[connection: api.Connection]>): void {
    this.#connectListeners.add(listener);
  }

  /**
   * Adds a listener that is called when the connection stops accepting calls. `error` is null after a graceful close.
   */
  onDisconnect(listener: Callback<[error: RpcError | null]>): void {
    this.#disconnectListeners.add(listener);
  }

  /** Adds a listener for each failed connection attempt. The client retries automatically. */
  onAttemptFailed(listener: Callback<[error: RpcError]>): void {
    this.#failureListeners.add(listener);
  }

  /**
   * Replaces the keys and certificates for future connections. `serverName` is not changed. Throws
   * DT_RPC_OPTIONS, in which case nothing has changed.
   */
  reloadTls(tls: ClientTls): void {
    const problems: string[] = [];
    const context = is.object(tls, "tls", problems) ? clientContext(tls, problems) : null;
    if (this.#secureContext === null) {
      problems.push("tls: this client was created without TLS");
    }
    checker.reject(problems);
    this.#secureContext = context;
  }

  /** Creates a client for another address of the same name. It shares the handlers, counters and certificates. @internal */
  sibling(lookup: LookupFunction): RpcClient {
    const [options, deps] = this.#given;
    const { commands, groups, counters } = this;
    const client = new RpcClient({ ...options, lookup }, { ...deps, counters });
    client.#secureContext = this.#secureContext;
    return Object.assign(client, { commands, groups });
  }

  /** Shortens the current backoff, but not below `reconnectMinMs`, and not after a permanent failure. @internal */
  retryWithin(maxMs: number): void {
    this.#shortenBackoff(Math.max(maxMs, this.#options.reconnectMinMs));
  }

  /** Ends the current backoff, but not after a permanent failure. @internal */
  retryNow(): void {
    this.#shortenBackoff(0);
  }

  #shortenBackoff(delayMs: number): void {
    const isLater = this.#retryAtMs > performance.now() + delayMs;
    if (this.#retryTimer !== null && this.#permanentError === null && isLater) {
      clearTimeout(this.#retryTimer);
      this.#retry(delayMs);
    }
  }

  /** Closes the connections gracefully. The client then reconnects, unless it is closed. @internal */
  async closeConnections(options: CloseOptions): Promise<void> {
    await Promise.all([...this.#connections].map((connection) => connection.close(options)));
  }

  /** Reconnects at once. The old connection stays open until its calls and streams have ended. @internal */
  retire(): void {
    const connection = this.#connection;
    if (connection !== null) {
      void connection.whenIdle().then(() => connection.close());
      this.#onLost(connection, null);
      this.retryNow();
    }
  }

  /** Like `Connection.start`. Fails with DT_RPC_NOT_CONNECTED while there is no connection. */
  start<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent: CallParent | null = null,
  ): void {
    const connection = this.#connection;
    if (connection === null) {
      this.#outcome.fail(completion, withoutStack(noConnection(this.#isClosed, this.#address)));
      return;
    }
    connection.start(command, groupId, timeoutMs, encode, argument, completion, parent);
  }

  /** Like `Connection.oneWay`. Returns false while there is no connection. */
  oneWay<A>(command: number, groupId: number, encode: Encode<A>, argument: A): boolean {
    return this.#connection !== null && this.#connection.oneWay(command, groupId, encode, argument);
  }

  /**
   * Closes the client permanently. Calls still in flight after `drainMs` fail with DT_RPC_CLOSED.
   * Throws a RangeError if `drainMs` is NaN.
   */
  close(options: CloseOptions = {}): Promise<void> {
    if (this.#closing === null) {
      const drainMs = drainTimeOf(options);
      this.#isClosed = true;
      this.#closing = this.#close({ drainMs });
    }
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(options: CloseOptions): Promise<void> {
    if (this.#retryTimer !== null) {
      clearTimeout(this.#retryTimer);
      this.#retryTimer = null;
    }
    this.#waiters.onFailed(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }), true);
    const dial = this.#dial;
    if (dial !== null) {
      await new Promise<void>((resolve) => {
        this.#onDialEnded = resolve;
        dial.abort();
      });
    }
    await this.closeConnections(options);
  }

  #attempt(isFirst: boolean = false): void {
    const deps: DialDeps = {
      isFirst,
      options: announcing(this.#options, ...(this.#given[1].capabilities?.() ?? [])),
      onHandshake: this.#onHandshake,
      secureContext: this.#secureContext,
      onDone: (socket, peer) => this.#onPeer(socket, peer),
      onFailed: (error) => this.#onFailed(error),
    };
    const gateway = this.#wasReached ? undefined : this.#given[1].gateway?.();
    this.#dial =
      gateway === undefined
        ? new Dial(deps)
        : new FallbackDial(deps, {
            options: gateway.#options,
            secureContext: gateway.#secureContext,
          });
  }

  #onPeer(socket: Socket, peer: PeerInfo): void {
    this.#dial = null;
    if (this.#isClosed) {
      // `onHandshake` closed the client and then accepted the peer.
      socket.destroy();
      this.#onDialEnded?.();
      return;
    }
    this.#permanentError = null;
    this.#wasReached ||= peer.isTunneled !== true;
    this.#backoff.onConnected();
    this.#connectedMs = performance.now();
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
      authorize: null,
      onLeaving: (leaving) => this.#onLost(leaving, null),
    });
    this.#connection = connection;
    this.#connections.add(connection);
    connection.onClose((error) => {
      this.#connections.delete(connection);
      this.#onLost(connection, error);
    });
    this.#waiters.onConnected();
    this.#connectListeners.emitOr(connection.onListenerFailed, connection);
  }

  /** Called on a goaway and on close. Whichever comes first starts the next attempt. */
  #onLost(connection: api.Connection, error: RpcError | null): void {
    if (this.#connection !== connection) {
      return;
    }
    this.#connection = null;
    this.#backoff.onLost(performance.now() - this.#connectedMs);
    this.#retry();
    this.#disconnectListeners.emit(error);
  }

  #onFailed(error: RpcError): void {
    this.#dial = null;
    this.counters.attemptsFailed++;
    if (isCallbackFailure(error)) {
      this.counters.callbackErrors++;
      this.#errorLog.report(error.cause, { code: error.code }, "handshake callback failed");
    } else {
      this.#logger.debug({ err: error, address: this.#address }, "cannot connect");
    }
    this.#permanentError = isPermanentFailure(error) ? error : null;
    if (this.#permanentError !== null) {
      this.#backoff.skipToLongest();
    }
    this.#waiters.onFailed(error, this.#permanentError !== null);
    this.#retry();
    this.#onDialEnded?.();
    this.#failureListeners.emit(error);
  }

  #retry(delayMs: number = this.#backoff.next()): void {
    if (!this.#isClosed) {
      this.#retryAtMs = performance.now() + delayMs;
      this.#retryTimer = setTimeout(() => {
        this.#retryTimer = null;
        this.#attempt();
      }, delayMs);
    }
  }
}

/** Rejected credentials and certificates are rejected again until an operator fixes them. */
export function isPermanentFailure(error: RpcError): boolean {
  return (
    error.status === Status.unauthenticated ||
    error.status === Status.denied ||
    error.code === "DT_RPC_UNAUTHENTICATED" ||
    error.code === "DT_RPC_TLS"
  );
}

import { Backoff } from "./connection/backoff.ts";
import type { CallCompletion, Encode } from "./outgoing/call-completion.ts";
import { checkDeps } from "./util/check-deps.ts";
import {
  ConnectWaiters,
  connectOptions,
  type ConnectOptions,
} from "./connection/connect-waiters.ts";
import { CommandTable } from "./incoming/command-table.ts";
import { Connection } from "./connection/connection.ts";
import { Counters } from "./counters.ts";
import { processWheel } from "./util/deadline-wheel.ts";
import { Dial } from "./handshake/dial.ts";
import { drainTimeOf } from "./connection/drain-time.ts";
import { ErrorLog } from "./logging/error-log.ts";
import { GuardedLogger } from "./logging/guarded-logger.ts";
import { Listeners } from "./util/listeners.ts";
import { RpcError, noConnection, withoutStack } from "./errors.ts";
import { GroupDispatcher } from "./incoming/group-dispatcher.ts";
import { acceptEveryone, isFaultOfProgram, type AsyncOnHandshake } from "./handshake/handshake.ts";
import { callChain, type CallChain } from "./interceptor/call-chain.ts";
import { requestChain, type RequestChain } from "./interceptor/request-chain.ts";
import { SILENT_LOGGER, type Logger } from "./logging/logger.ts";
import { CALLBACK, checker } from "./util/option-check.ts";
import {
  describeAddress,
  resolveClientOptions,
  type ClientOptions,
  type ResolvedClientOptions,
} from "./options.ts";
import { Status } from "./wire/status.ts";
import { clientContext, type ClientTls } from "./tls/tls-options.ts";
import { CompletionRunner } from "./outgoing/completion-runner.ts";
import type { Socket } from "node:net";
import type { SecureContext } from "node:tls";
import { is } from "@dt/codec/internal";
import type { Callback } from "./util/callback.ts";
import type { CallParent } from "./outgoing/call-parent.ts";
import type { CloseOptions } from "./api.ts";
import type { Interceptor } from "./interceptor/interceptor.ts";
import type { PeerInfo } from "./handshake/peer.ts";
import type * as api from "./api.ts";
import { Caller } from "./service/caller.ts";

export interface ClientDeps {
  readonly logger?: Logger;
  /** What sees the requests and calls of every connection. Default: nothing. */
  readonly interceptors?: readonly Interceptor[];
  /** Judges the peer after it has introduced itself. Default: it is accepted. */
  readonly onHandshake?: AsyncOnHandshake;
  /** A number within [0, 1), for the jitter of the pauses between attempts. Default Math.random. */
  readonly random?: () => number;
  /** Where this client counts. Several clients may share them. Default: its own. */
  readonly counters?: Counters;
}

/**
 * Keeps one connection to one address, and connects again whenever it is lost, until `close`.
 * Handlers registered on `commands` and `groups` serve what the other side sends.
 */
export class RpcClient extends Caller {
  readonly commands: api.CommandTable = new CommandTable();
  readonly groups: GroupDispatcher = new GroupDispatcher();
  readonly counters: Counters;
  readonly #options: ResolvedClientOptions;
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
  /** The connection in use and those whose peer has said goodbye. */
  readonly #connections = new Set<api.Connection>();
  #connection: api.Connection | null = null;
  /** Null without TLS. */
  #secureContext: SecureContext | null;
  #dial: Dial | null = null;
  #retryTimer: NodeJS.Timeout | null = null;
  readonly #waiters: ConnectWaiters;
  /** Of performance.now(), when the connection in use was made. */
  #connectedMs = 0;
  #onDialEnded: (() => void) | null = null;
  /** Why it makes no sense to try again soon; null when it does. */
  #refusal: RpcError | null = null;
  #isStarted = false;
  #isClosed = false;
  /** Set once `close` was called. */
  #closing: Promise<void> | null = null;

  constructor(options: ClientOptions, deps: ClientDeps = {}) {
    super();
    this.#options = resolveClientOptions(options);
    checkDeps(deps, { random: CALLBACK, counters: is.nullable(is.object) });
    this.counters = deps.counters ?? new Counters();
    const logger = deps.logger ?? null;
    this.#logger = logger === null ? SILENT_LOGGER : new GuardedLogger(logger, this.counters);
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

  get isConnected(): boolean {
    return this.#connection !== null && this.#connection.isOpen;
  }

  /** The connection in use; null while there is none. */
  get connection(): api.Connection | null {
    return this.#connection;
  }

  /**
   * Resolves when connected. Rejects with the error of the next attempt that fails; with a `timeoutMs` it goes on
   * through those, and rejects with DT_RPC_CONNECT_TIMEOUT. Attempts go on all the same until `close`. After
   * credentials or certificates were refused it rejects with that at once, until the next attempt.
   */
  connect(options: ConnectOptions = {}): Promise<void> {
    let wanted: ConnectOptions;
    try {
      wanted = connectOptions(options);
    } catch (error) {
      return Promise.reject(error);
    }
    if (this.#isClosed) {
      return Promise.reject(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
    }
    if (this.isConnected) {
      return Promise.resolve();
    }
    if (this.#refusal !== null && this.#retryTimer !== null) {
      return Promise.reject(this.#refusal);
    }
    const promise = this.#waiters.wait(wanted);
    if (!this.#isStarted) {
      this.#isStarted = true;
      this.#attempt();
    }
    return promise;
  }

  /**
   * Called for each new connection, before anything the peer sends on it is handled. One that fails ends the
   * connection: DT_RPC_LISTENER.
   */
  onConnect(listener: Callback<[connection: api.Connection]>): void {
    this.#connectListeners.add(listener);
  }

  /**
   * Called when the connection takes no new calls any more; null when one side left in good order.
   */
  onDisconnect(listener: Callback<[error: RpcError | null]>): void {
    this.#disconnectListeners.add(listener);
  }

  /** Called for each attempt to connect that fails; the next one follows by itself. */
  onAttemptFailed(listener: Callback<[error: RpcError]>): void {
    this.#failureListeners.add(listener);
  }

  /**
   * The next connection is made with these keys and certificates; `serverName` stays as it was. Throws
   * DT_RPC_OPTIONS, and then all stays as it was.
   */
  reloadTls(tls: ClientTls): void {
    const problems: string[] = [];
    const context = is.object(tls, "tls", problems) ? clientContext(tls, problems) : null;
    if (this.#secureContext === null) {
      problems.push("tls: this client has none");
    }
    checker.reject(problems);
    this.#secureContext = context;
  }

  /** As `Connection.start`; fails with DT_RPC_NOT_CONNECTED while there is no connection. */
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

  /** As `Connection.oneWay`; false while there is no connection. */
  oneWay<A>(command: number, groupId: number, encode: Encode<A>, argument: A): boolean {
    return this.#connection !== null && this.#connection.oneWay(command, groupId, encode, argument);
  }

  /** Closes for good. Calls that are under way after `drainMs` fail with DT_RPC_CLOSED. Throws a RangeError for NaN. */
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
    await Promise.all([...this.#connections].map((connection) => connection.close(options)));
  }

  #attempt(): void {
    this.#dial = new Dial({
      options: this.#options,
      onHandshake: this.#onHandshake,
      secureContext: this.#secureContext,
      onDone: (socket, peer) => this.#onPeer(socket, peer),
      onFailed: (error) => this.#onFailed(error),
    });
  }

  #onPeer(socket: Socket, peer: PeerInfo): void {
    this.#dial = null;
    if (this.#isClosed) {
      // By the judge of the handshake, who has let the peer in.
      socket.destroy();
      this.#onDialEnded?.();
      return;
    }
    this.#refusal = null;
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
    this.#connectListeners.tellOr(connection.onListenerFailed, connection);
  }

  /**
   * The peer says goodbye, or the connection is gone; whichever comes first starts the next
   * attempt.
   */
  #onLost(connection: api.Connection, error: RpcError | null): void {
    if (this.#connection !== connection) {
      return;
    }
    this.#connection = null;
    this.#backoff.onLost(performance.now() - this.#connectedMs);
    this.#retry();
    this.#disconnectListeners.tell(error);
  }

  #onFailed(error: RpcError): void {
    this.#dial = null;
    this.counters.attemptsFailed++;
    if (isFaultOfProgram(error)) {
      this.counters.callbackErrors++;
      this.#errorLog.report(
        error.cause,
        { code: error.code },
        "a function of the handshake failed",
      );
    } else {
      this.#logger.debug({ err: error, address: this.#address }, "cannot connect");
    }
    this.#refusal = isHopeless(error) ? error : null;
    if (this.#refusal !== null) {
      this.#backoff.skipToLongest();
    }
    this.#waiters.onFailed(error, this.#refusal !== null);
    this.#retry();
    this.#onDialEnded?.();
    this.#failureListeners.tell(error);
  }

  #retry(): void {
    if (!this.#isClosed) {
      this.#retryTimer = setTimeout(() => {
        this.#retryTimer = null;
        this.#attempt();
      }, this.#backoff.next());
    }
  }
}

/** Credentials and certificates that were refused once will be again, until somebody mends them. */
function isHopeless(error: RpcError): boolean {
  return (
    error.status === Status.unauthenticated ||
    error.status === Status.denied ||
    error.code === "DT_RPC_UNAUTHENTICATED" ||
    error.code === "DT_RPC_TLS"
  );
}

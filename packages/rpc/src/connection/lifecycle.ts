import { ConnectionState, type Pipeline, type PipelineDeps } from "./pipeline.ts";
import { RpcError, noConnection, type RpcFault } from "../errors.ts";
import { drainTimeOf } from "./drain-time.ts";
import { encodeRejection } from "../handshake/handshake-frame.ts";
import { IdleWatch } from "./idle-watch.ts";
import { LINGER_MS, closeGracefully } from "../socket/graceful-close.ts";
import { Listeners } from "../util/listeners.ts";
import { MAX_MS } from "../util/option-check.ts";
import { socketError } from "../socket/socket-error.ts";
import type { ConnectionRejectionCode } from "../wire/response-code.ts";
import type { Callback } from "../util/callback.ts";
import type { SocketReader } from "./socket-reader.ts";
import type { Status } from "../wire/status.ts";
import type { CloseOptions } from "../api.ts";

/** The time that calls in flight get to complete after the peer's goaway. */
const GOAWAY_DRAIN_MS = 60_000;

/**
 * Moves a connection from open through leaving to closed. The cause can be a local close, a goaway, a rejection, a
 * protocol violation or a socket error. The state is stored in the pipeline, where calls read it.
 */
export class Lifecycle {
  readonly #deps: PipelineDeps;
  readonly #pipeline: Pipeline;
  readonly #reader: SocketReader;
  readonly #onLeaving: () => void;
  readonly #idleWatch: IdleWatch;
  /** Waits until the peer makes no new calls. */
  readonly #departure = new IdleWatch(() => this.#hasPeerLeft);
  readonly #closeListeners: Listeners<[error: RpcError | null]>;
  readonly #closed: Promise<void>;
  /** The peer makes no new calls on this connection. */
  #hasPeerLeft = false;

  /** `onLeaving` is called when the peer stops accepting new calls. */
  constructor(deps: PipelineDeps, pipeline: Pipeline, reader: SocketReader, onLeaving: () => void) {
    const { socket, counters, errorLog } = deps;
    this.#deps = deps;
    this.#pipeline = pipeline;
    this.#reader = reader;
    this.#onLeaving = onLeaving;
    // Handlers that outlive the connection are not waited for.
    this.#idleWatch = new IdleWatch(
      () => pipeline.isIdle || pipeline.state === ConnectionState.closed,
    );
    this.#closeListeners = new Listeners("onClose", counters, errorLog);
    counters.connectionsOpened++;
    socket.on("error", (error) => this.destroy(socketError(error)));
    socket.on("end", () => this.#onEnd());
    this.#closed = new Promise((resolve) => {
      socket.on("close", () => {
        this.#onEnd();
        resolve();
      });
    });
  }

  /** The error for new calls once the connection is no longer open. */
  get callFault(): RpcFault {
    const { state, dispatcher } = this.#pipeline;
    return dispatcher.isStopping || state === ConnectionState.closed
      ? noConnection(dispatcher.isStopping, this.#deps.peer.address)
      : { code: "DT_RPC_STOPPING" };
  }

  /** Whether this side is closing the connection, or it has closed. */
  get isEnding(): boolean {
    const { state, dispatcher } = this.#pipeline;
    return dispatcher.isStopping || state === ConnectionState.closed;
  }

  onClose(listener: Callback<[error: RpcError | null]>): void {
    this.#closeListeners.add(listener);
  }

  /** See `Connection.close`. */
  async close(options: CloseOptions): Promise<void> {
    const pipeline = this.#pipeline;
    const drainMs = drainTimeOf(options);
    if (pipeline.state !== ConnectionState.closed) {
      pipeline.state = ConnectionState.leaving;
      pipeline.dispatcher.isStopping = true;
      pipeline.control.goaway();
      const startMs = performance.now();
      await this.#idleWatch.wait(drainMs);
      // Requests that crossed with the goaway must still get their rejection.
      const leftMs = drainMs - (performance.now() - startMs);
      await this.#departure.wait(Math.min(leftMs, LINGER_MS));
      this.#shutDown(null, null, Math.max(drainMs, LINGER_MS));
    }
    await this.#closed;
  }

  /** Resolves when no call or request is in flight, or the connection has closed. */
  whenIdle(): Promise<void> {
    return this.#idleWatch.wait(MAX_MS);
  }

  /** See `Connection.destroy`. */
  destroy(error: RpcError): void {
    if (this.#tearDown(error)) {
      this.#deps.socket.destroy();
    }
  }

  /** Called when all calls or all requests have completed. */
  onIdle(): void {
    this.#idleWatch.check();
  }

  /** The peer will neither accept nor make new calls. */
  onGoaway(): void {
    this.#hasPeerLeft = true;
    this.#departure.check();
    if (this.#pipeline.state === ConnectionState.open) {
      this.#pipeline.state = ConnectionState.leaving;
      this.#onLeaving();
      void this.#idleWatch.wait(GOAWAY_DRAIN_MS).then(() => {
        this.#shutDown(null, null, LINGER_MS);
      });
    }
  }

  /** Reports a protocol violation to the peer and closes. */
  onViolation(code: ConnectionRejectionCode, status: Status, fact: string): void {
    const error = new RpcError({ code: "DT_RPC_PROTOCOL", violation: code, fact });
    this.#shutDown(error, encodeRejection(0, { status, code, message: fact }), LINGER_MS);
  }

  /** The peer has rejected the connection. Responses that are already buffered are still sent. */
  onRejection(status: Status, remoteCode: string | null, remoteMessage: string): void {
    const error = new RpcError({ code: "DT_RPC_REFUSED", status, remoteCode, remoteMessage });
    this.#shutDown(error, null, LINGER_MS);
  }

  /** The peer has closed its side. After a graceful shutdown, this side would have closed already. */
  #onEnd(): void {
    const { dispatcher, isIdle } = this.#pipeline;
    if (dispatcher.isStopping && isIdle) {
      this.#shutDown(null, null, LINGER_MS);
      return;
    }
    this.#shutDown(new RpcError({ code: "DT_RPC_SOCKET", errno: "EOF" }), null, LINGER_MS);
  }

  /** Sends the buffered frames and `finalFrame`, and then closes. */
  #shutDown(error: RpcError | null, finalFrame: Buffer | null, lingerMs: number): void {
    if (this.#pipeline.state !== ConnectionState.closed) {
      this.#pipeline.out.flush();
    }
    if (this.#tearDown(error)) {
      closeGracefully(this.#deps.socket, finalFrame, lingerMs);
    }
  }

  /** Closes everything except the socket. Returns false if already closed. */
  #tearDown(error: RpcError | null): boolean {
    const pipeline = this.#pipeline;
    if (pipeline.state === ConnectionState.closed) {
      return false;
    }
    pipeline.state = ConnectionState.closed;
    this.#hasPeerLeft = true;
    this.#departure.check();
    this.#reader.stop();
    const { counters, logger, peer } = this.#deps;
    counters.connectionsClosed++;
    pipeline.close(error);
    this.#idleWatch.check();
    logger.debug({ err: error, peer: peer.address }, "connection closed");
    this.#closeListeners.emit(error);
    return true;
  }
}

import { ignore } from "@dt/codec/internal";
import { RpcError } from "../errors.ts";
import { FrameCollector } from "./frame-collector.ts";
import { encodeRejection } from "./handshake-frame.ts";
import { isPromise } from "../util/is-promise.ts";
import { LINGER_MS, closeGracefully } from "../socket/graceful-close.ts";
import { describeAddress, type ResolvedConnectionOptions } from "../options.ts";
import { ServiceError } from "../service/service-error.ts";
import { socketError } from "../socket/socket-error.ts";
import { Status, errorStatus } from "../wire/status.ts";
import type { Socket } from "node:net";
import type { ConnectionRejectionCode } from "../wire/response-code.ts";
import type { PeerInfo, Rejection, Violation } from "./peer.ts";

/** The most bytes that are read from a peer before it is accepted. */
const MAX_HANDSHAKE_BYTES = 64 * 1024;

/** How long a socket stays open after it was evicted by `maxHandshakes`. */
const ABORT_LINGER_MS = 10;

/** Accepts or rejects a peer after it has sent its Hello and authenticated. Only null accepts it. The peer waits for a promise, up to the handshake timeout. */
export type AsyncOnHandshake = (peer: PeerInfo) => Rejection | null | Promise<Rejection | null>;

export function acceptEveryone(): null {
  return null;
}

export interface HandshakeDeps {
  readonly socket: Socket;
  readonly options: ResolvedConnectionOptions;
  readonly onHandshake: AsyncOnHandshake;
  /** The socket is paused, has no listeners, and still holds the bytes that follow the handshake. */
  onDone(peer: PeerInfo): void;
  /** The socket is destroyed, or will be once the rejection is sent. */
  onFailed(error: RpcError): void;
}

/** The parts that both sides of a handshake share: framing, the timeout, success and failure. */
export abstract class Handshake {
  protected readonly deps: HandshakeDeps;
  readonly #frames = new FrameCollector(MAX_HANDSHAKE_BYTES);
  readonly #timer: NodeJS.Timeout;
  #finalRead: NodeJS.Immediate | null = null;
  /** An async callback is pending, and no frames are processed. */
  #isBusy = false;
  #isOver = false;

  constructor(deps: HandshakeDeps) {
    this.deps = deps;
    // The socket is read once more after the timeout, so that data that arrived while this process
    // was stalled is in time.
    this.#timer = setTimeout(() => {
      this.#finalRead = setImmediate(this.#onTimeout);
    }, deps.options.handshakeTimeoutMs);
  }

  /** Handles a frame of at least 12 bytes, without its length field. */
  protected abstract onFrame(frame: Buffer): void;

  listen(): void {
    const { socket } = this.deps;
    socket.on("data", this.#onData);
    socket.on("error", this.#onError);
    socket.on("close", this.#onClose);
  }

  /**
   * Calls an application function, and reads nothing until it has a result. `onError` receives its
   * error, or a TypeError for an invalid result.
   */
  protected invoke<T>(
    callback: () => T | Promise<T>,
    isValid: (result: unknown) => boolean,
    onResult: (result: T) => void,
    onError: (error: unknown) => void,
  ): void {
    const take = (result: unknown): void => {
      if (isValid(result)) {
        onResult(result as T);
      } else {
        onError(new TypeError(`a handshake callback returned the invalid value ${String(result)}`));
      }
    };
    let result: unknown;
    try {
      result = callback();
    } catch (error) {
      onError(error);
      return;
    }
    if (!isPromise(result)) {
      take(result);
      return;
    }
    this.#isBusy = true;
    this.deps.socket.pause();
    result.then(
      (value) => this.#resume(() => take(value)),
      (error: unknown) => this.#resume(() => onError(error)),
    );
  }

  /** Calls `onHandshake`, and sends its rejection, if any, to the peer. */
  protected decide(peer: PeerInfo, seq: number, onAccepted: () => void): void {
    this.invoke(
      () => this.deps.onHandshake(peer),
      isDecision,
      (rejection) => {
        if (rejection === null) {
          onAccepted();
        } else {
          this.reject(seq, rejection, rejectedError(rejection));
        }
      },
      (error) => this.#onDecisionFailed(seq, error),
    );
  }

  #onDecisionFailed(seq: number, cause: unknown): void {
    if (cause instanceof ServiceError) {
      this.reject(seq, cause, rejectedError(cause));
      return;
    }
    const code: ConnectionRejectionCode = "DT_RPC_HANDSHAKE_FAILED";
    const message = "the handshake callback failed; see the log of the rejecting side";
    const error = new RpcError({ code: "DT_RPC_LISTENER" }, { cause });
    this.reject(seq, { status: Status.internal, code, message }, error);
  }

  protected done(peer: PeerInfo): void {
    const { socket } = this.deps;
    this.#stop();
    socket.pause();
    if (this.#frames.rest.length > 0) {
      socket.unshift(this.#frames.rest);
    }
    this.deps.onDone(peer);
  }

  /** Aborts the handshake for a local reason, and sends the reason to the peer. */
  abort(rejection: Rejection): void {
    this.reject(0, rejection, rejectedError(rejection), ABORT_LINGER_MS);
  }

  /** Sends the rejection to the peer, and then closes. */
  protected reject(
    seq: number,
    rejection: Rejection,
    error: RpcError,
    lingerMs: number = LINGER_MS,
  ): void {
    const { socket } = this.deps;
    this.#stop();
    // The outcome is decided, so later socket errors are ignored.
    socket.on("error", ignore);
    const { code, message } = rejection;
    const status = errorStatus(rejection.status);
    closeGracefully(socket, encodeRejection(seq, { status, code, message }), lingerMs);
    this.deps.onFailed(error);
  }

  protected violate(seq: number, rejection: Violation): void {
    const { code, message, isHttp } = rejection;
    const error = new RpcError({
      code: "DT_RPC_PROTOCOL",
      violation: code,
      fact: message,
      ...(isHttp && { isHttp }),
    });
    this.reject(seq, rejection, error);
  }

  /** `reason` stays local, and `message` is sent to the peer. `options.cause` is the application's error. */
  protected rejectUnauthenticated(
    seq: number,
    reason: string,
    message: string,
    options: ErrorOptions = {},
  ): void {
    const code: ConnectionRejectionCode = "DT_RPC_UNAUTHENTICATED";
    const error = new RpcError({ code, address: this.address, reason }, options);
    this.reject(seq, { status: Status.unauthenticated, code, message }, error);
  }

  protected fail(error: RpcError): void {
    const { socket } = this.deps;
    this.#stop();
    socket.on("error", ignore);
    socket.destroy();
    this.deps.onFailed(error);
  }

  /** "host:port", or "unix". */
  protected get address(): string {
    const { remoteAddress, remotePort } = this.deps.socket;
    return remoteAddress === undefined
      ? "unix"
      : describeAddress({ host: remoteAddress, port: remotePort ?? 0 });
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#frames.push(chunk);
    this.#read();
  };

  #read(): void {
    while (!this.#isBusy && !this.#isOver) {
      const frame = this.#frames.next();
      if (frame === null) {
        return;
      }
      if (Buffer.isBuffer(frame)) {
        this.onFrame(frame);
      } else {
        this.violate(0, frame);
      }
    }
  }

  #resume(proceed: () => void): void {
    if (this.#isOver) {
      return;
    }
    this.#isBusy = false;
    this.deps.socket.resume();
    proceed();
    this.#read();
  }

  readonly #onTimeout = (): void => {
    const timeoutMs = this.deps.options.handshakeTimeoutMs;
    const error = new RpcError({ code: "DT_RPC_HANDSHAKE_TIMEOUT", timeoutMs });
    const code: ConnectionRejectionCode = "DT_RPC_HANDSHAKE_TIMEOUT";
    const message = `no handshake within ${timeoutMs} ms`;
    this.reject(0, { status: Status.timeout, code, message }, error);
  };

  readonly #onError = (error: Error): void => {
    this.fail(socketError(error));
  };

  readonly #onClose = (): void => {
    this.fail(new RpcError({ code: "DT_RPC_CONNECTION_LOST", wasSent: false }));
  };

  #stop(): void {
    const { socket } = this.deps;
    this.#isOver = true;
    clearTimeout(this.#timer);
    if (this.#finalRead !== null) {
      clearImmediate(this.#finalRead);
    }
    socket.off("data", this.#onData);
    socket.off("error", this.#onError);
    socket.off("close", this.#onClose);
  }
}

/** The local error for a rejection of the peer. */
function rejectedError({ code: reason, message: fact }: Rejection): RpcError {
  return new RpcError({ code: "DT_RPC_REJECTED", reason, fact });
}

function isDecision(result: unknown): boolean {
  return (
    result === null ||
    (typeof result === "object" &&
      "code" in result &&
      typeof result.code === "string" &&
      "message" in result &&
      typeof result.message === "string")
  );
}

/** Whether a handshake failed because of a local application callback. `cause` is then its error. */
export function isCallbackFailure({ code, cause }: RpcError): boolean {
  return code === "DT_RPC_LISTENER" || (code === "DT_RPC_UNAUTHENTICATED" && cause !== undefined);
}

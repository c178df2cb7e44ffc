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
import type { PeerInfo, Rejection } from "./peer.ts";

/** All that is read of a peer before it is accepted. */
const MAX_HANDSHAKE_BYTES = 64 * 1024;

/** A peer that is given up because of too many others holds its socket no longer than that. */
const GIVE_UP_LINGER_MS = 10;

/** Judges a peer once it has introduced itself and proved who it is: null, and nothing else, accepts it. */
export type OnHandshake = (peer: PeerInfo) => Rejection | null;

/** As OnHandshake; the peer waits for the answer, at most for the time of its handshake. */
export type AsyncOnHandshake = (peer: PeerInfo) => Rejection | null | Promise<Rejection | null>;

export function acceptEveryone(): null {
  return null;
}

export interface HandshakeDeps {
  readonly socket: Socket;
  readonly options: ResolvedConnectionOptions;
  readonly onHandshake: AsyncOnHandshake;
  /** The socket is paused and has no listeners; what follows the handshake is still in it. */
  onDone(peer: PeerInfo): void;
  /** The socket is destroyed, or about to be once the refusal is out. */
  onFailed(error: RpcError): void;
}

/** What both sides of a handshake have in common: frames, time and the two ways to end. */
export abstract class Handshake {
  protected readonly deps: HandshakeDeps;
  readonly #frames = new FrameCollector(MAX_HANDSHAKE_BYTES);
  readonly #timer: NodeJS.Timeout;
  #lastLook: NodeJS.Immediate | null = null;
  /** Something is being calculated; the peer has to wait. */
  #isBusy = false;
  #isOver = false;

  constructor(deps: HandshakeDeps) {
    this.deps = deps;
    // After the time is up the socket is read once more: what has arrived while this process stood
    // still counts as in time.
    this.#timer = setTimeout(() => {
      this.#lastLook = setImmediate(this.#onTimeout);
    }, deps.options.handshakeTimeoutMs);
  }

  /** Takes a frame without its length, of at least 12 bytes. */
  protected abstract onFrame(frame: Buffer): void;

  listen(): void {
    const { socket } = this.deps;
    socket.on("data", this.#onData);
    socket.on("error", this.#onError);
    socket.on("close", this.#onClose);
  }

  /**
   * Asks a function of the program, and goes on when the answer is there; nothing is read before that. `onError` gets
   * what it throws or rejects with, and a TypeError when the answer is none that `isAnswer` knows.
   */
  protected ask<T>(
    question: () => T | Promise<T>,
    isAnswer: (answer: unknown) => boolean,
    onAnswer: (answer: T) => void,
    onError: (error: unknown) => void,
  ): void {
    const take = (answer: unknown): void => {
      if (isAnswer(answer)) {
        onAnswer(answer as T);
      } else {
        onError(new TypeError(`a function of the handshake answered ${String(answer)}`));
      }
    };
    let answer: unknown;
    try {
      answer = question();
    } catch (error) {
      onError(error);
      return;
    }
    if (!isPromise(answer)) {
      take(answer);
      return;
    }
    this.#isBusy = true;
    this.deps.socket.pause();
    answer.then(
      (value) => this.#goOn(() => take(value)),
      (error: unknown) => this.#goOn(() => onError(error)),
    );
  }

  /** Asks the program's `onHandshake` about the peer. A peer that may not stay is told so. */
  protected decide(peer: PeerInfo, seq: number, onAccepted: () => void): void {
    this.ask(
      () => this.deps.onHandshake(peer),
      isDecision,
      (refusal) => {
        if (refusal === null) {
          onAccepted();
        } else {
          this.refuse(seq, refusal, rejectedError(refusal));
        }
      },
      (error) => this.#onDecisionFailed(seq, error),
    );
  }

  #onDecisionFailed(seq: number, cause: unknown): void {
    if (cause instanceof ServiceError) {
      this.refuse(seq, cause, rejectedError(cause));
      return;
    }
    const code: ConnectionRejectionCode = "DT_RPC_HANDSHAKE_FAILED";
    const message = "the peer could not be judged; the log of the refusing side says why";
    const error = new RpcError({ code: "DT_RPC_LISTENER" }, { cause });
    this.refuse(seq, { status: Status.internal, code, message }, error);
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

  /** Ends it for a reason of this side, which the peer is told. */
  giveUp(refusal: Rejection): void {
    this.refuse(0, refusal, rejectedError(refusal), GIVE_UP_LINGER_MS);
  }

  /** Tells the peer why, then closes. */
  protected refuse(
    seq: number,
    refusal: Rejection,
    error: RpcError,
    lingerMs: number = LINGER_MS,
  ): void {
    const { socket } = this.deps;
    this.#stop();
    // The outcome is decided, so later socket errors have no receiver.
    socket.on("error", ignore);
    const { code, message } = refusal;
    const status = errorStatus(refusal.status);
    closeGracefully(socket, encodeRejection(seq, { status, code, message }), lingerMs);
    this.deps.onFailed(error);
  }

  protected violate(seq: number, refusal: Rejection): void {
    const { code, message } = refusal;
    const error = new RpcError({ code: "DT_RPC_PROTOCOL", violation: code, fact: message });
    this.refuse(seq, refusal, error);
  }

  /** `reason` is for this side, `message` for the peer, `options.cause` what the program has thrown. */
  protected refuseUnauthenticated(
    seq: number,
    reason: string,
    message: string,
    options: ErrorOptions = {},
  ): void {
    const code: ConnectionRejectionCode = "DT_RPC_UNAUTHENTICATED";
    const error = new RpcError({ code, address: this.address, reason }, options);
    this.refuse(seq, { status: Status.unauthenticated, code, message }, error);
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

  #goOn(proceed: () => void): void {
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
    this.refuse(0, { status: Status.timeout, code, message }, error);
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
    if (this.#lastLook !== null) {
      clearImmediate(this.#lastLook);
    }
    socket.off("data", this.#onData);
    socket.off("error", this.#onError);
    socket.off("close", this.#onClose);
  }
}

/** The user's verdict on a peer as the error of this side. */
function rejectedError({ code: reason, message: fact }: Rejection): RpcError {
  return new RpcError({ code: "DT_RPC_REJECTED", reason, fact });
}

function isDecision(answer: unknown): boolean {
  return (
    answer === null ||
    (typeof answer === "object" &&
      "code" in answer &&
      typeof answer.code === "string" &&
      "message" in answer &&
      typeof answer.message === "string")
  );
}

/** Whether a handshake has failed because a function of this process did; `cause` is what that has thrown. */
export function isFaultOfProgram({ code, cause }: RpcError): boolean {
  return code === "DT_RPC_LISTENER" || (code === "DT_RPC_UNAUTHENTICATED" && cause !== undefined);
}

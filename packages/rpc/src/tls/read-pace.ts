// Hot path: per chunk. Bench: `dt bench rpc --tls`.
import { TLSSocket } from "node:tls";
import type { Socket } from "node:net";
import type { DeadlineWheel } from "../util/deadline-wheel.ts";

/**
 * Three TLS records. Less costs extra event loop turns, and much more makes the two sides alternate instead of overlap.
 */
const TURN_BYTES = 3 * 16 * 1024;

export function isTls(socket: Socket): boolean {
  return socket instanceof TLSSocket;
}

/**
 * Limits the bytes read from a client's TLS socket in one event loop turn. node:tls completes a write in a later loop
 * phase than reads, and accepts no other write until then. One read phase drains everything that the peer has
 * sent, so without a limit all new requests would wait until the whole backlog is handled.
 */
export class ReadPace {
  readonly #socket: Socket;
  readonly #wheel: DeadlineWheel;
  #turnBytes = 0;

  constructor(socket: Socket, wheel: DeadlineWheel) {
    this.#socket = socket;
    this.#wheel = wheel;
  }

  /** Must be called for each chunk. Bytes over the limit wait in the socket's own buffer. */
  took(byteCount: number): void {
    if (this.#turnBytes === 0) {
      setImmediate(this.#onTurnEnd);
    }
    this.#turnBytes += byteCount;
    // A response that has arrived takes precedence over its deadline, so keep reading while deadlines are due.
    if (this.#turnBytes >= TURN_BYTES && !this.#wheel.isDue) {
      this.#socket.pause();
    }
  }

  readonly #onTurnEnd = (): void => {
    this.#turnBytes = 0;
    if (this.#socket.isPaused()) {
      this.#socket.resume();
    }
  };
}

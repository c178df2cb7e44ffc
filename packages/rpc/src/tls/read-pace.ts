// Hot path: per chunk. Bench: `dt bench rpc --tls`.
import { TLSSocket } from "node:tls";
import type { Socket } from "node:net";
import type { DeadlineWheel } from "../util/deadline-wheel.ts";

/** Fewer cost extra event loop turns, and many more make the two sides alternate instead of overlap. */
const TURN_FRAMES = 256;

export function isTls(socket: Socket): boolean {
  return socket instanceof TLSSocket;
}

/**
 * Limits the frames read from a TLS socket in one event loop turn. node:tls completes a write in a later loop
 * phase than reads, and accepts no other write until then. One read phase drains everything that the peer has
 * sent, so without a limit all responses would wait until the whole backlog is handled. A limit on bytes would also
 * split the few large frames between replicas, and so their disk writes.
 */
export class ReadPace {
  readonly #socket: Socket;
  readonly #wheel: DeadlineWheel;
  #turnFrames = 0;

  constructor(socket: Socket, wheel: DeadlineWheel) {
    this.#socket = socket;
    this.#wheel = wheel;
  }

  /** Must be called for each chunk that ends a frame. The rest of the current socket read still arrives. */
  took(frameCount: number): void {
    if (this.#turnFrames === 0) {
      setImmediate(this.#onTurnEnd);
    }
    this.#turnFrames += frameCount;
    // A response that has arrived takes precedence over its deadline, so keep reading while deadlines are due.
    if (this.#turnFrames >= TURN_FRAMES && !this.#wheel.isDue) {
      this.#socket.pause();
    }
  }

  readonly #onTurnEnd = (): void => {
    this.#turnFrames = 0;
    if (this.#socket.isPaused()) {
      this.#socket.resume();
    }
  };
}

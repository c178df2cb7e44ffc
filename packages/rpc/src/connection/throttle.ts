// Hot path: per chunk. Bench: bench/echo.bench.ts. No allocation unless the connection is paused.
import { MemoryAccount } from "./memory-account.ts";
import { Lane, scheduler } from "../scheduler.ts";
import type { Socket } from "node:net";
import type { Pipeline } from "./pipeline.ts";
import type { FramePace } from "./receiver.ts";

/** Processes bytes[0, length), and returns how many it has consumed. */
type Process = (bytes: Buffer, length: number, nowMs: number) => number;

/** Connections whose bytes arrived too late in a turn, and those that have already had time. */
const arrived = new Lane("small");
const busy = new Lane("long");

/**
 * Applies backpressure to a client. It stops reading the socket, between two frames if necessary, while the memory
 * budget is exhausted or the event loop turn has run too long. Frames keep their order.
 */
export class Throttle implements FramePace {
  readonly account: MemoryAccount;
  readonly #socket: Socket;
  readonly #pipeline: Pipeline;
  readonly #process: Process;
  /** Copies of the received bytes that are not processed yet. */
  readonly #chunks: Buffer[] = [];
  #isClosed = false;
  /** The connection has had time since its last backlog ended. */
  #isBusy = false;

  constructor(socket: Socket, pipeline: Pipeline, process: Process, onStalled: () => void) {
    this.#socket = socket;
    this.#pipeline = pipeline;
    this.#process = process;
    const onRoom = (): void => this.#defer();
    this.account = new MemoryAccount(pipeline, { onRoom, onStalled });
    pipeline.out.limit = this.account;
    pipeline.receiver.pace = this;
    pipeline.dispatcher.pace = this;
  }

  get isPaused(): boolean {
    return this.#chunks.length > 0;
  }

  push(bytes: Buffer, length: number): void {
    const consumed = this.isPaused ? 0 : this.#offer(bytes, length);
    if (consumed < length && !this.#isClosed) {
      this.#chunks.push(Buffer.copyBytesFrom(bytes, consumed, length - consumed));
      this.account.deferredBytes += length - consumed;
      this.account.update();
      this.#socket.pause();
    }
  }

  mayContinue(nowMs: number): boolean {
    const mayContinue = scheduler.hasTime(nowMs) && this.account.hasRoomFor(0);
    this.#isBusy ||= !mayContinue;
    return mayContinue;
  }

  /** If there is no time left, the connection resumes later. */
  hasTime(nowMs: number): boolean {
    const hasTime = scheduler.hasTime(nowMs);
    if (!hasTime) {
      this.#defer();
    }
    return hasTime;
  }

  #defer(): void {
    (this.#isBusy ? busy : arrived).defer(this.#resume);
  }

  readonly #resume = (): void => {
    this.#isBusy = true;
    this.#pipeline.dispatcher.resume();
    const chunks = this.#chunks;
    for (let chunk = chunks[0]; chunk !== undefined; chunk = chunks[0]) {
      const consumed = this.#offer(chunk, chunk.length);
      if (this.#isClosed) {
        return;
      }
      this.account.deferredBytes -= consumed;
      if (consumed < chunk.length) {
        chunks[0] = chunk.subarray(consumed);
        return;
      }
      chunks.shift();
    }
    this.#isBusy = false;
    this.account.update();
    this.#socket.resume();
  };

  close(): void {
    this.#isClosed = true;
    this.#chunks.length = 0;
    arrived.cancel(this.#resume);
    busy.cancel(this.#resume);
    this.account.close();
    // A graceful close must see the peer's end of the stream.
    this.#socket.resume();
  }

  /** Returns the number of bytes consumed. If some are left, the connection resumes later. */
  #offer(bytes: Buffer, length: number): number {
    const nowMs = performance.now();
    if (!this.hasTime(nowMs) || !this.account.admit()) {
      return 0;
    }
    const consumed = this.#process(bytes, length, nowMs);
    if (consumed < length && !this.#isClosed) {
      this.#defer();
    }
    return consumed;
  }
}

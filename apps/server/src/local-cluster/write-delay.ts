import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { isError } from "@dt/codec/internal";

type Done = (error?: Error | null) => void;

/** The bytes in flight at which the writer has to wait. This is Linux's default limit for a TCP send buffer. */
const WINDOW_BYTES = 4 << 20;

/** Delays a socket's writes as a long link does: they stay in order, and several are in flight at a time. */
export class WriteDelay {
  /** The delay of further writes. */
  ms: number;
  readonly #socket: Socket;
  #last: Promise<void> = Promise.resolve();
  #bytesInFlight = 0;
  /** The callback of the write that filled the window. */
  #blocked: Done | null = null;

  constructor(socket: Socket, ms: number) {
    this.ms = ms;
    this.#socket = socket;
    const write = socket._write.bind(socket);
    const final = socket._final.bind(socket);
    socket._writev = (chunks, done) => {
      // Copy, because the writer reuses its buffers after the callback.
      const bytes = Buffer.concat(
        chunks.map(({ chunk, encoding }) =>
          typeof chunk === "string" ? Buffer.from(chunk, encoding) : (chunk as Buffer),
        ),
      );
      this.#blocked = done;
      this.#later((sent) => write(bytes, "buffer" as BufferEncoding, sent), bytes.length);
    };
    socket._write = (chunk: unknown, encoding, done) =>
      socket._writev?.([{ chunk, encoding }], done);
    socket._final = (done) =>
      this.#later((sent) => {
        final(done);
        sent();
      }, 0);
  }

  #later(send: (sent: Done) => void, bytes: number): void {
    const due = this.ms > 0 ? sleep(this.ms) : null;
    this.#last = this.#sendAfter(Promise.all([this.#last, due]), send, bytes);
    this.#count(bytes);
  }

  async #sendAfter(
    due: Promise<unknown>,
    send: (sent: Done) => void,
    bytes: number,
  ): Promise<void> {
    await due;
    const error = this.#socket.destroyed ? null : await new Promise(send);
    if (isError(error)) {
      this.#socket.destroy(error);
    }
    this.#count(-bytes);
  }

  #count(bytes: number): void {
    this.#bytesInFlight += bytes;
    const blocked = this.#blocked;
    if (blocked !== null && this.#bytesInFlight < WINDOW_BYTES) {
      this.#blocked = null;
      blocked();
    }
  }
}

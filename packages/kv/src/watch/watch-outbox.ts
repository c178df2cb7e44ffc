// Hot path: per message of a stream. Bench: bench/watch.bench.ts. No closures, no promises.
import type { ByteWriter } from "@dt/codec";
import { encodeBytes } from "@dt/codec/internal";
import type { Stream } from "@dt/rpc";
import { MESSAGE_TORN } from "../command/watch/watch-message.ts";
import type { MessageWriter } from "./message-writer.ts";

/** The messages of a stream on their way to a client. What the client does not take yet is held; who sends must not go on then. */
export class WatchOutbox {
  readonly #stream: Stream;
  /** The largest message that the client takes. */
  readonly #maxBytes: number;
  readonly #held: Buffer[] = [];

  constructor(stream: Stream, maxBytes: number) {
    this.#stream = stream;
    this.#maxBytes = maxBytes;
  }

  /** Something is held: nothing more should be made. */
  get isFull(): boolean {
    return this.#held.length > 0;
  }

  /** Takes what has been written, and clears the writer. */
  send(message: MessageWriter): void {
    const { buf, pos } = message.writer;
    if (this.#held.length > 0 || pos > this.#maxBytes) {
      this.#hold(buf, pos);
      this.resume();
    } else if (!this.#stream.send(writeMessage, message)) {
      this.#hold(buf, pos);
    }
    message.clear();
  }

  /** Sends what is held, as far as the client takes it. */
  resume(): void {
    let count = 0;
    while (
      count < this.#held.length &&
      this.#stream.send(encodeBytes, this.#held[count] as Buffer)
    ) {
      count++;
    }
    this.#held.splice(0, count);
  }

  /** Copies buf[0, end), cut into as many messages as it takes. */
  #hold(buf: Buffer, end: number): void {
    const partBytes = this.#maxBytes - 1;
    let start = 1;
    // One without items counts, too: it ends a revision.
    do {
      const partEnd = Math.min(start + partBytes, end);
      const part = Buffer.allocUnsafe(partEnd - start + 1);
      part[0] = partEnd < end ? MESSAGE_TORN : (buf[0] as number);
      buf.copy(part, 1, start, partEnd);
      this.#held.push(part);
      start = partEnd;
    } while (start < end);
  }
}

function writeMessage(writer: ByteWriter, message: MessageWriter): void {
  writer.range(message.writer.buf, 0, message.writer.pos);
}

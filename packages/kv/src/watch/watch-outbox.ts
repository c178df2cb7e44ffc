// Hot path: per message of a stream. Bench: bench/watch.bench.ts. No closures, no promises.
import type { ByteWriter } from "@dt/codec";
import { encodeBytes } from "@dt/codec/internal";
import type { Stream } from "@dt/rpc";
import { memoryBudget } from "@dt/rpc/internal";
import { MESSAGE_TORN } from "../command/watch/watch-message.ts";
import type { MessageWriter } from "./message-writer.ts";

/**
 * The outgoing messages of a stream. Messages that the client cannot accept yet are queued, and the
 * sender must then pause. Queued messages count in the memory budget until `close`.
 */
export class WatchOutbox {
  readonly #stream: Stream;
  /** The largest message that the client accepts. */
  readonly #maxBytes: number;
  readonly #held: Buffer[] = [];
  /** The number of queued messages that have been sent. */
  resumedCount = 0;
  #isClosed = false;

  constructor(stream: Stream, maxBytes: number) {
    this.#stream = stream;
    this.#maxBytes = maxBytes;
  }

  /** Messages are queued, so the sender should not produce more. */
  get isFull(): boolean {
    return this.#held.length > 0;
  }

  /** Sends or queues the message, and clears the writer. */
  send(message: MessageWriter): void {
    const { buf, pos } = message.writer;
    if (this.#isClosed) {
      message.clear();
      return;
    }
    if (this.#held.length > 0 || pos > this.#maxBytes) {
      this.#hold(buf, pos);
      this.resume();
    } else if (!this.#stream.send(writeMessage, message)) {
      this.#hold(buf, pos);
    }
    message.clear();
  }

  /** Sends as many queued messages as the client accepts. */
  resume(): void {
    let count = 0;
    while (
      count < this.#held.length &&
      this.#stream.send(encodeBytes, this.#held[count] as Buffer)
    ) {
      count++;
    }
    this.resumedCount += count;
    this.#drop(count);
  }

  /** Discards the queued messages and all later ones. */
  close(): void {
    this.#isClosed = true;
    this.#drop(this.#held.length);
  }

  #drop(count: number): void {
    for (const { length } of this.#held.splice(0, count)) {
      memoryBudget.release("watches", length);
    }
  }

  /** Queues a copy of buf[0, end), split into as many messages as needed. */
  #hold(buf: Buffer, end: number): void {
    const partBytes = this.#maxBytes - 1;
    let start = 1;
    // A message without items is also sent, because it ends a revision.
    do {
      const partEnd = Math.min(start + partBytes, end);
      const part = Buffer.allocUnsafe(partEnd - start + 1);
      part[0] = partEnd < end ? MESSAGE_TORN : (buf[0] as number);
      buf.copy(part, 1, start, partEnd);
      this.#held.push(part);
      memoryBudget.charge("watches", part.length);
      start = partEnd;
    } while (start < end);
  }
}

function writeMessage(writer: ByteWriter, message: MessageWriter): void {
  writer.range(message.writer.buf, 0, message.writer.pos);
}

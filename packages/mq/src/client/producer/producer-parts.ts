import type { BatchCodec } from "../../batch/compression.ts";
import type { ChannelCallOptions, MqChannel } from "../channel.ts";
import { BatchWriter } from "../../batch/batch-writer.ts";
import { BATCH_HEADER_BYTES } from "../../batch/layout.ts";

// Hot path: `took`, per message. No closures, no promises.

const INITIAL_BYTES = 16 << 10;
const MAX_SPARE = 16;

/** Tracks the memory of a producer's batches and pools their writers. */
export class SendBuffers {
  readonly #maxBytes: number;
  readonly #onRoom: () => void;
  readonly #spare: BatchWriter[] = [];
  #bytes = 0;

  /** `onRoom` is called when the buffers are no longer full. */
  constructor(maxBytes: number, onRoom: () => void) {
    this.#maxBytes = maxBytes;
    this.#onRoom = onRoom;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#maxBytes;
  }

  take(): BatchWriter {
    return this.#spare.pop() ?? new BatchWriter(INITIAL_BYTES);
  }

  dropSpare(): void {
    this.#spare.length = 0;
  }

  took(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Releases the writer of a batch that has an outcome. */
  giveBack(writer: BatchWriter): void {
    const wasFull = this.isFull;
    this.#bytes -= writer.byteLength - BATCH_HEADER_BYTES;
    if (this.#spare.length < MAX_SPARE) {
      writer.reset();
      this.#spare.push(writer);
    }
    if (wasFull && !this.isFull) {
      this.#onRoom();
    }
  }
}

export interface ResolvedProducerOptions {
  readonly batchBytes: number;
  readonly lingerMs: number;
  readonly maxBufferedBytes: number;
  readonly idempotent: boolean;
  /** Null means no compression. */
  readonly codec: BatchCodec | null;
}

/** State shared by the components of a producer. */
export interface ProducerParts {
  readonly channel: MqChannel;
  readonly buffers: SendBuffers;
  readonly options: ResolvedProducerOptions;
  /** The options of a produce request. */
  readonly callOptions: ChannelCallOptions;
}

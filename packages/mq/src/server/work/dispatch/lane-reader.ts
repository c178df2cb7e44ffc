import { Reservation } from "@dt/rpc/internal";
import type { PartitionReader } from "../../fetch/partition-reader.ts";
import { BatchFinder, KEPT_MS, type OpenBatch } from "./open-batch.ts";

/** One read for each priority. */
const READS = 4;
const BLOCK_MESSAGES = 64;
/** The most that is copied for one job. */
const COPY_BYTES = 32 << 10;
/** The memory of a copy, apart from its messages. */
const OVERHEAD_BYTES = 512;
const MAX_BYTES = 8 << 20;

/**
 * Reads the messages of an indexed queue. Keys take turns, so consecutive jobs can be far apart in the log. With each job it
 * therefore copies the next messages, which probably have the same key. Without that, each job would read and open a whole batch.
 */
export class LaneReader {
  readonly #finder: BatchFinder;
  /** By offset divided by `BLOCK_MESSAGES`, oldest first. */
  readonly #blocks = new Map<number, OpenBatch[]>();
  readonly #memory = new Reservation("responses");
  #timer: NodeJS.Timeout | null = null;

  constructor(reader: PartitionReader) {
    this.#finder = new BatchFinder(reader, READS);
  }

  /** Like `BatchFinder.find`. */
  async find(offset: number): Promise<OpenBatch | null> {
    const number = Math.floor(offset / BLOCK_MESSAGES);
    this.#timer?.refresh();
    return this.#blocks.get(number)?.find((copy) => copy.has(offset)) ?? this.#read(number, offset);
  }

  async #read(number: number, offset: number): Promise<OpenBatch | null> {
    const endOffset = (number + 1) * BLOCK_MESSAGES;
    let batch = await this.#finder.find(offset);
    const first = batch?.copy(offset, endOffset, COPY_BYTES) ?? null;
    if (first === null) {
      return batch;
    }
    for (let copy: OpenBatch | null = first, left = COPY_BYTES; copy !== null;) {
      this.#add(number, copy);
      left -= copy.cost;
      const next: number = copy.endOffset;
      const isCheap =
        next < endOffset && next === batch?.endOffset && this.#finder.isSmall(next, left);
      batch = isCheap ? await this.#finder.find(next) : null;
      copy = batch?.copy(next, endOffset, left) ?? null;
    }
    return first;
  }

  #add(number: number, copy: OpenBatch): void {
    for (const oldest of this.#blocks.keys()) {
      if (this.#memory.bytes < MAX_BYTES) {
        break;
      }
      this.#drop(oldest);
    }
    this.#blocks.set(number, [...(this.#blocks.get(number) ?? []), copy]);
    this.#memory.resize(this.#memory.bytes + copy.cost + OVERHEAD_BYTES);
    this.#timer ??= setTimeout(this.#clear, KEPT_MS).unref();
  }

  #drop(number: number): void {
    for (const copy of this.#blocks.get(number) ?? []) {
      this.#memory.resize(this.#memory.bytes - copy.cost - OVERHEAD_BYTES);
      copy.release();
    }
    this.#blocks.delete(number);
  }

  readonly #clear = (): void => {
    this.#timer = null;
    this.#blocks.forEach((_, number) => this.#drop(number));
  };
}

// Hot path: per fetch. Bench: apps/bench mq.
import { memoryBudget } from "@dt/rpc/internal";

/** The number of concurrent read-aheads per partition. */
const MAX_PIECES = 4;
/** Larger requests keep the disk busy without read-ahead. */
const MAX_BYTES = 2 << 20;
/** Shared by all partitions in the process. */
const MAX_KEPT_BYTES = 64 << 20;
/** Data that is not requested within this time is discarded. */
const KEPT_MS = 1000;

let keptBytes = 0;

interface Releasable {
  release(): void;
}

interface Kept<T> {
  readonly maxBytes: number;
  readonly piece: Promise<T | null>;
  readonly timer: NodeJS.Timeout;
}

/** Reads the data that consumers are about to request while they process the previous response. */
export class ReadAhead<T extends Releasable> {
  /** By start offset. */
  readonly #kept = new Map<number, Kept<T>>();

  /** Starts reading for a future request of `maxBytes` at `offset`. The caller of `take` must release the result. */
  begin(offset: number, maxBytes: number, read: () => Promise<T>): void {
    if (maxBytes > MAX_BYTES || this.#kept.has(offset)) {
      return;
    }
    const [oldest] = this.#kept.keys();
    if (oldest !== undefined && this.#kept.size >= MAX_PIECES) {
      this.#drop(oldest);
    }
    if (keptBytes + maxBytes > MAX_KEPT_BYTES || !memoryBudget.tryReserve("responses", maxBytes)) {
      return;
    }
    keptBytes += maxBytes;
    const timer = setTimeout(() => this.#drop(offset), KEPT_MS).unref();
    // After a failure, the request reads again and reports the error.
    this.#kept.set(offset, { maxBytes, piece: read().catch(() => null), timer });
  }

  /** Returns null unless a read-ahead exists for this offset and size. */
  take(offset: number, maxBytes: number): Promise<T | null> | null {
    const kept = this.#kept.get(offset);
    if (kept === undefined || kept.maxBytes !== maxBytes) {
      return null;
    }
    this.#forget(offset, kept);
    return kept.piece;
  }

  #drop(offset: number): void {
    const kept = this.#kept.get(offset);
    if (kept !== undefined) {
      this.#forget(offset, kept);
      void kept.piece.then((piece) => piece?.release());
    }
  }

  #forget(offset: number, { maxBytes, timer }: Kept<T>): void {
    this.#kept.delete(offset);
    clearTimeout(timer);
    keptBytes -= maxBytes;
    memoryBudget.release("responses", maxBytes);
  }
}

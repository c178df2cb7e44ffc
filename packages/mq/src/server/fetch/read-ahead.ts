// Hot path: per fetch. Bench: apps/bench mq.

/** Readers of one partition for whom it reads ahead at a time. */
const MAX_PIECES = 4;
/** Larger requests leave the disk enough to do. */
const MAX_BYTES = 2 << 20;
/** For all partitions of the process together. */
const MAX_KEPT_BYTES = 64 << 20;
/** A reader that does not come back within this time gets it read anew. */
const KEPT_MS = 1000;

interface Releasable {
  release(): void;
}

interface Kept<T> {
  readonly maxBytes: number;
  readonly piece: Promise<T | null>;
  readonly timer: NodeJS.Timeout;
}

/** What readers of a partition are going to ask for, read while they deal with what they have got. */
export class ReadAhead<T extends Releasable> {
  static #keptBytes = 0;
  /** By the offset at which it begins. */
  readonly #kept = new Map<number, Kept<T>>();

  /** Reads the piece that a request for `maxBytes` at `offset` will want. Who takes it, releases it. */
  begin(offset: number, maxBytes: number, read: () => Promise<T>): void {
    if (maxBytes > MAX_BYTES || this.#kept.has(offset)) {
      return;
    }
    const [oldest] = this.#kept.keys();
    if (oldest !== undefined && this.#kept.size >= MAX_PIECES) {
      this.#drop(oldest);
    }
    if (ReadAhead.#keptBytes + maxBytes > MAX_KEPT_BYTES) {
      return;
    }
    ReadAhead.#keptBytes += maxBytes;
    const timer = setTimeout(() => this.#drop(offset), KEPT_MS).unref();
    // Who asks for it reads again, and hears then what is wrong.
    this.#kept.set(offset, { maxBytes, piece: read().catch(() => null), timer });
  }

  /** Null when it was not read ahead, or not as much as that. */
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
    ReadAhead.#keptBytes -= maxBytes;
  }
}

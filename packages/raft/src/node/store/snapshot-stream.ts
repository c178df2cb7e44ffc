import type { SnapshotSource, SnapshotChunks } from "../state-machine.ts";

type Step = Promise<IteratorResult<Buffer, void>>;

/** Adapts `streamSnapshot` to a snapshot source. The reader awaits `fill` before each `next`. */
export class SnapshotStream implements SnapshotSource {
  /** Resolves when the state machine's iterator has ended after `close` or `cancel`. */
  readonly closed: Promise<void>;
  readonly #chunks: AsyncGenerator<Buffer, void>;
  #step: Step | null;
  #chunk: Buffer | null = null;
  #closing: Step | null = null;
  #onClosed: () => void = () => {};

  /** `start` schedules the read of the first chunk. */
  constructor(open: () => SnapshotChunks, start: (first: () => Step) => Step) {
    this.closed = new Promise((resolve) => {
      this.#onClosed = resolve;
    });
    this.#chunks = (async function* () {
      yield* open();
    })();
    this.#step = start(() => this.#chunks.next());
  }

  async fill(): Promise<void> {
    const step = await (this.#step ??= this.#chunks.next());
    // A cancelled iterator reports a normal end, which would publish a truncated snapshot.
    if (this.#closing !== null) {
      throw new Error("the snapshot was cancelled, because the state is being replaced");
    }
    if (step.done !== true && !Buffer.isBuffer(step.value)) {
      throw new TypeError("streamSnapshot must yield buffers");
    }
    this.#chunk = step.done === true ? null : step.value;
  }

  next(): Buffer | null {
    this.#step = null;
    return this.#chunk;
  }

  close(): void {
    this.#closing ??= this.#chunks.return();
    this.#closing.then(this.#onClosed, this.#onClosed);
  }

  /** Waits for `close`. Rejects if the state machine's cleanup failed. */
  async drain(): Promise<void> {
    await this.#closing;
  }

  /** Ends the iterator and makes the reader fail. */
  cancel(): Promise<void> {
    this.close();
    return this.closed;
  }
}

import { isUnreadable } from "@dt/raft/internal";
import { readInto } from "./file-io.ts";
import type { ReadableFile } from "./file-system.ts";

const PAGE_BYTES = 4096;
/** A failed read can take seconds, so after this many, reads are no longer retried page by page. */
const MAX_FAILURES = 128;

/** Reads a file with checksums around its bad sectors. Their bytes are 0xff, because zeros would look like unused space. */
export class SalvagedFile implements ReadableFile {
  /** The error of the last range that was given up, and the highest end of those ranges. */
  loss: { readonly error: Error; readonly end: number } | null = null;
  readonly #file: ReadableFile;
  #failures = 0;

  constructor(file: ReadableFile) {
    this.#file = file;
  }

  size(): Promise<number> {
    return this.#file.size();
  }

  read(...[into, start, end, position, done]: Parameters<ReadableFile["read"]>): void {
    this.#file.read(into, start, end, position, (error, bytes) => {
      if (error === null || !isUnreadable(error)) {
        done(error, bytes);
      } else {
        this.#retry(into.subarray(start, end), position).then(
          (count) => done(null, count),
          (failure: Error) => done(failure, 0),
        );
      }
    });
  }

  async #retry(into: Buffer, position: number): Promise<number> {
    const length = Math.min(into.length, (await this.size()) - position);
    let at = 0;
    while (at < length) {
      const pageEnd = at + PAGE_BYTES - ((position + at) % PAGE_BYTES);
      const end = this.#failures < MAX_FAILURES ? Math.min(length, pageEnd) : length;
      try {
        into.fill(0, at + (await readInto(this.#file, into, at, end, position + at)), end);
      } catch (error) {
        if (!isUnreadable(error)) {
          throw error;
        }
        into.fill(0xff, at, end);
        this.#failures++;
        this.loss = { error: error as Error, end: Math.max(this.loss?.end ?? 0, position + end) };
      }
      at = end;
    }
    return at;
  }
}

import type { LogReader } from "../read/log-reader.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment-list.ts";
import type { SegmentWriter } from "./segment-writer.ts";

/**
 * A pending truncation. It takes effect when the next flush installs a new segment at the
 * truncation point. The entries remain until then, and synced data is never overwritten.
 */
export class PendingCut {
  readonly #segments: SegmentList;
  readonly #reader: LogReader;
  readonly #writer: SegmentWriter;
  /** The first index to truncate, or 0. */
  #from = 0;
  /** The value of `#from` before the write at the head of the queue. */
  #before = 0;

  constructor(segments: SegmentList, reader: LogReader, writer: SegmentWriter) {
    this.#segments = segments;
    this.#reader = reader;
    this.#writer = writer;
  }

  get isPending(): boolean {
    return this.#from > 0;
  }

  /** The index after the last remaining entry. */
  get nextIndex(): number {
    return this.isPending ? this.#from : this.#segments.nextIndex;
  }

  /** Requests truncation from `index` on. Has no effect past the end of the log. */
  request(index: number): void {
    const { nextIndex } = this;
    this.#before = this.#from;
    if (index < nextIndex) {
      this.#from = index;
      this.#writer.abandon();
    }
  }

  /** Truncates the stored part of a rejected write, from `index` on. */
  dropStored(index: number): void {
    this.#from = index;
  }

  /** Cancels the last `request`. */
  withdraw(): void {
    this.#from = this.#before;
    this.#writer.abandon();
  }

  /** Called when the log has been truncated or reset. */
  clear(): void {
    this.#from = 0;
    this.#before = 0;
  }

  /**
   * Makes the next flush start a segment at the truncation point. Returns null if that is done, or a
   * promise if the preceding entry must be read first. The promise rejects with read errors.
   */
  begin(): Promise<void> | null {
    const from = this.#from;
    const first = (this.#segments.all[0] as Segment).header;
    if (from === first.firstIndex) {
      this.#writer.begin(from, first.prevTerm, first.prevChain, first.isBase);
      return null;
    }
    return this.#reader.termAndChain(from - 1).then(({ term, chain }) => {
      this.#writer.begin(from, term, chain);
    });
  }
}

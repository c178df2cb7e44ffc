// Hot path: per bundled entry. Bench: dt bench groups. No closures, no promises.
import { BatchMemory } from "../../entry/batch-memory.ts";
import {
  endItem,
  ITEM_HEAD_BYTES,
  type ItemOwner,
  MAX_BUNDLE_BYTES,
  writeItemHead,
} from "../../entry/bundle.ts";

/** A bundle, in `[0, end)` of its memory, with the owner and the last index of each item. */
export interface BuiltBundle<O> {
  readonly memory: BatchMemory;
  readonly end: number;
  readonly owners: readonly O[];
  readonly lastIndexes: readonly number[];
}

/** Collects records in bundles, as many as they need. Records of one owner that follow each other share an item. */
export class BundleBuilder<O extends ItemOwner> {
  /** Where the records of the last `reserve` go. */
  readonly buf: Buffer;
  readonly #memory = BatchMemory.take(MAX_BUNDLE_BYTES);
  #end = 0;
  #itemAt = 0;
  #owners: O[] = [];
  #lastIndexes: number[] = [];
  #full: BuiltBundle<O>[] = [];

  constructor() {
    this.buf = this.#memory.buf;
  }

  /** Whether the next records of this owner may begin an item. */
  isNew(owner: O): boolean {
    return this.#end === 0 || this.#owners[this.#owners.length - 1] !== owner;
  }

  /** Where in `buf` the next records of an owner go, which end with `lastIndex`. It writes them at once. */
  reserve(owner: O, bytes: number, lastIndex: number): number {
    if (this.#end + ITEM_HEAD_BYTES + bytes > MAX_BUNDLE_BYTES) {
      this.#close();
    }
    if (this.isNew(owner)) {
      this.#itemAt = this.#end;
      this.#end += ITEM_HEAD_BYTES;
      writeItemHead(this.buf, this.#itemAt, owner);
      this.#owners.push(owner);
      this.#lastIndexes.push(lastIndex);
    } else {
      this.#lastIndexes[this.#lastIndexes.length - 1] = lastIndex;
    }
    const at = this.#end;
    this.#end += bytes;
    endItem(this.buf, this.#itemAt, this.#end);
    return at;
  }

  /** Everything since the last call. The caller gives the memory back. */
  take(): BuiltBundle<O>[] {
    this.#close();
    const full = this.#full;
    this.#full = [];
    return full;
  }

  /** Nothing is added any more. */
  release(): void {
    this.take().forEach(({ memory }) => memory.release());
    this.#memory.release();
  }

  #close(): void {
    const end = this.#end;
    if (end > 0) {
      const memory = BatchMemory.take(end);
      this.buf.copy(memory.buf, 0, 0, end);
      this.#full.push({ memory, end, owners: this.#owners, lastIndexes: this.#lastIndexes });
      this.#end = 0;
      this.#owners = [];
      this.#lastIndexes = [];
    }
  }
}

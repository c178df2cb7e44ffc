// Hot path: per write. Bench: bench/store.bench.ts. No closures.
import type { Node } from "../node.ts";

/** A power of two. It is small, so that a group with few writes uses little memory. */
export const PAGE_CHANGES = 256;

const REFS = 3;
const INTS = 12;
const DOUBLES = INTS / 2;

/**
 * A fixed number of changes, one per slot. Their numeric fields are in typed arrays, because
 * minutes of changes as objects would load the garbage collector.
 */
export class ChangePage {
  /** Per slot: the changed node (null if the slot is free), and the buffers of its old and new records. */
  readonly #refs: (Node | Buffer | null)[] = emptyRefs();
  /**
   * Per slot: the start and end of both records, and the number of the key's previous change.
   * See `makeSlab` for why the memory is shared.
   */
  readonly #ints: Int32Array = new Int32Array(new SharedArrayBuffer(4 * PAGE_CHANGES * INTS));
  /** The second half of each slot of `#ints`: the revision, the leader timestamp and the byte offset. */
  readonly #doubles: Float64Array = new Float64Array(this.#ints.buffer);

  /** Records that the record of `node` replaced buf[start, end). A deleted node has no record. */
  set(
    slot: number,
    node: Node,
    revision: number,
    timestampMs: number,
    buf: Buffer,
    start: number,
    end: number,
    previous: number,
  ): void {
    const refs = this.#refs;
    refs[slot * REFS] = node;
    refs[slot * REFS + 1] = buf;
    refs[slot * REFS + 2] = node.recordBuf;
    const ints = this.#ints;
    const at = slot * INTS;
    ints[at] = start;
    ints[at + 1] = end;
    ints[at + 2] = node.recordStart;
    ints[at + 3] = node.recordEnd;
    ints[at + 4] = previous;
    this.#doubles[slot * DOUBLES + 3] = revision;
    this.#doubles[slot * DOUBLES + 4] = timestampMs;
  }

  /** Drops the slot's references so that they can be collected. */
  clear(slot: number): void {
    this.#refs[slot * REFS] = null;
    this.#refs[slot * REFS + 1] = null;
    this.#refs[slot * REFS + 2] = null;
  }

  nodeOf(slot: number): Node {
    return this.#refs[slot * REFS] as Node;
  }

  setNode(slot: number, node: Node): void {
    this.#refs[slot * REFS] = node;
  }

  beforeBuf(slot: number): Buffer {
    return this.#refs[slot * REFS + 1] as Buffer;
  }

  afterBuf(slot: number): Buffer {
    return this.#refs[slot * REFS + 2] as Buffer;
  }

  revisionOf(slot: number): number {
    return this.#doubles[slot * DOUBLES + 3] as number;
  }

  timestampOf(slot: number): number {
    return this.#doubles[slot * DOUBLES + 4] as number;
  }

  /** The total size of all earlier changes. */
  offsetOf(slot: number): number {
    return this.#doubles[slot * DOUBLES + 5] as number;
  }

  setOffset(slot: number, offset: number): void {
    this.#doubles[slot * DOUBLES + 5] = offset;
  }

  beforeStart(slot: number): number {
    return this.#ints[slot * INTS] as number;
  }

  /** 0 if the key did not exist. */
  beforeEnd(slot: number): number {
    return this.#ints[slot * INTS + 1] as number;
  }

  afterStart(slot: number): number {
    return this.#ints[slot * INTS + 2] as number;
  }

  /** 0 when the key was deleted. */
  afterEnd(slot: number): number {
    return this.#ints[slot * INTS + 3] as number;
  }

  setPrevious(slot: number, change: number): void {
    this.#ints[slot * INTS + 4] = change;
  }

  previousOf(slot: number): number {
    return this.#ints[slot * INTS + 4] as number;
  }
}

function emptyRefs(): null[] {
  // oxlint-disable-next-line unicorn/no-new-array -- Array.from takes eight times as long.
  return new Array<null>(PAGE_CHANGES * REFS).fill(null);
}

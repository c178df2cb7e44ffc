import type { ByteReader, ByteWriter } from "@dt/codec";

export const WORD_BITS = 32;

/** The bits of 32 consecutive offsets, by the first offset divided by 32. A word of 0 deletes its offsets. */
export type OffsetWords = ReadonlyMap<number, number>;

/** A set of offsets as a sparse bitmap. A million consecutive offsets take about 1 MB, and 160 kB in a snapshot. */
export class OffsetSet {
  readonly #words = new Map<number, number>();
  #size = 0;

  get words(): OffsetWords {
    return this.#words;
  }

  get size(): number {
    return this.#size;
  }

  /** The lowest offset, or Infinity. */
  get first(): number {
    let first = Infinity;
    for (const index of this.#words.keys()) {
      first = Math.min(first, index);
    }
    const word = this.#words.get(first) ?? 1;
    return first * WORD_BITS + 31 - Math.clz32(word & -word);
  }

  has(offset: number): boolean {
    return ((this.#words.get(wordOf(offset)) ?? 0) & bitOf(offset)) !== 0;
  }

  /** Replaces these words. Offsets before `startOffset` are left out. */
  assign(words: OffsetWords, startOffset: number): void {
    const firstIndex = wordOf(startOffset);
    for (const [index, all] of words) {
      const trimmed = index < firstIndex ? 0 : all & -bitOf(startOffset);
      const word = index > firstIndex ? all : trimmed;
      this.#size += countBits(word) - countBits(this.#words.get(index) ?? 0);
      if (word === 0) {
        this.#words.delete(index);
      } else {
        this.#words.set(index, word);
      }
    }
  }

  /** The lowest offsets from `from` on, ascending: all of them, or at least `count`. */
  slice(from: number, count: number): number[] {
    const offsets: number[] = [];
    const firstIndex = wordOf(from);
    const indexes = Float64Array.from(this.#words.keys()).filter((index) => index >= firstIndex);
    for (const index of indexes.sort()) {
      if (offsets.length >= count) {
        break;
      }
      for (let word = this.#words.get(index) as number; word !== 0; word &= word - 1) {
        const offset = index * WORD_BITS + 31 - Math.clz32(word & -word);
        if (offset >= from) {
          offsets.push(offset);
        }
      }
    }
    return offsets;
  }
}

export function wordOf(offset: number): number {
  return Math.floor(offset / WORD_BITS);
}

export function bitOf(offset: number): number {
  return 1 << (offset % WORD_BITS);
}

function countBits(word: number): number {
  let count = 0;
  for (let rest = word; rest !== 0; rest &= rest - 1) {
    count++;
  }
  return count;
}

/** `count`, then for each word `difference to the previous index · u32` */
export function writeWords(out: ByteWriter, words: OffsetWords): void {
  out.varint(words.size);
  let before = 0;
  for (const [index, word] of words) {
    out.zigzag(index - before);
    out.u32(word >>> 0);
    before = index;
  }
}

export function readWords(input: ByteReader): OffsetWords {
  const words = new Map<number, number>();
  for (let left = input.varint(), index = 0; left > 0; left--) {
    index += input.zigzag();
    words.set(index, input.u32() | 0);
  }
  return words;
}

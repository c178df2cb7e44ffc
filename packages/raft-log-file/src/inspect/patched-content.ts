import { bisect } from "@dt/codec/internal";
import { isZero } from "../fs/file-io.ts";

/** Bytes that were written to `[start, end)` of a file. */
interface Patch {
  readonly start: number;
  readonly end: number;
  /** Null for zeros, which take no memory: a log preallocates its segments with them. */
  readonly bytes: Buffer | null;
}

/** The writes to one file of a copy-on-write file system, overlaid on the original content. */
export class PatchedContent {
  /** Ascending, without overlaps. */
  readonly #patches: Patch[] = [];
  #originalBytes = Infinity;
  #end = 0;

  /** How much of the original is still visible after truncations. */
  get originalBytes(): number {
    return this.#originalBytes;
  }

  sizeOver(originalSize: number): number {
    return Math.max(this.#end, Math.min(originalSize, this.#originalBytes));
  }

  write(bytes: Buffer, start: number): void {
    if (bytes.length > 0) {
      const end = start + bytes.length;
      this.#replace({ start, end, bytes: isZero(bytes) ? null : Buffer.from(bytes) });
      this.#end = Math.max(this.#end, end);
    }
  }

  truncate(size: number): void {
    this.#replace({ start: size, end: Infinity, bytes: null });
    this.#patches.pop();
    this.#originalBytes = Math.min(this.#originalBytes, size);
    this.#end = size;
  }

  /** `into` starts with `originalRead` bytes of the original from `start` on. Returns how many bytes are valid afterwards. */
  apply(into: Buffer, start: number, originalRead: number): number {
    const length = Math.max(originalRead, Math.min(into.length, this.#end - start));
    const end = start + length;
    into.fill(0, originalRead, length);
    for (const patch of this.#patches.slice(...this.#overlapping(start, end))) {
      const part = slice(patch, Math.max(patch.start, start), Math.min(patch.end, end));
      into.fill(part.bytes ?? 0, part.start - start, part.end - start);
    }
    return length;
  }

  #replace(patch: Patch): void {
    const [from, to] = this.#overlapping(patch.start, patch.end);
    const first = from < to ? this.#patches[from] : undefined;
    const last = from < to ? this.#patches[to - 1] : undefined;
    const before =
      first && first.start < patch.start ? [slice(first, first.start, patch.start)] : [];
    const after = last && last.end > patch.end ? [slice(last, patch.end, last.end)] : [];
    this.#patches.splice(from, to - from, ...before, patch, ...after);
  }

  /** The range of patches that overlap `[start, end)`. */
  #overlapping(start: number, end: number): [from: number, to: number] {
    const from = this.#firstWhere((patch) => patch.end > start);
    return [from, start < end ? this.#firstWhere((patch) => patch.start >= end) : from];
  }

  #firstWhere(holds: (patch: Patch) => boolean): number {
    return bisect(0, this.#patches.length, (at) => !holds(this.#patches[at] as Patch));
  }
}

function slice(patch: Patch, start: number, end: number): Patch {
  return {
    start,
    end,
    bytes: patch.bytes?.subarray(start - patch.start, end - patch.start) ?? null,
  };
}

import type { ByteKey } from "../byte-key.ts";

const MAX_BYTES = 1 << 20;
/** The overhead charged for each key. */
const KEY_BYTES = 64;

/** Every delete from `completeFrom` up to the history's floor, as its key and revision, oldest first. */
export interface DeleteList {
  readonly completeFrom: number;
  readonly deletes: [ByteKey, number][];
}

/** The newest deletes that have left the history. Unlike a put, a delete leaves no trace in the tree. */
export class DroppedDeletes {
  /** The list has every dropped delete of this revision or a later one. */
  #completeFrom = 1;
  /** The revision of each key's last delete, oldest first. */
  readonly #revisions = new Map<ByteKey, number>();
  #bytes = 0;

  /** Call it before the first delete. Earlier revisions are unknown. */
  startAt(revision: number): void {
    this.#completeFrom = revision;
  }

  list(): DeleteList {
    return { completeFrom: this.#completeFrom, deletes: [...this.#revisions] };
  }

  /** Revisions must not decrease. */
  add(key: ByteKey, revision: number): void {
    if (!this.#revisions.delete(key)) {
      this.#bytes += KEY_BYTES + key.length;
    }
    this.#revisions.set(key, revision);
    if (this.#bytes > MAX_BYTES) {
      this.#evict();
    }
  }

  /** Whether the key, or a key with this prefix, may have been deleted at `revision` or later. */
  mayHave(key: ByteKey, isPrefix: boolean, revision: number): boolean {
    if (revision < this.#completeFrom) {
      return true;
    }
    if (!isPrefix) {
      return (this.#revisions.get(key) ?? 0) >= revision;
    }
    for (const [each, at] of this.#revisions) {
      if (at >= revision && each.startsWith(key)) {
        return true;
      }
    }
    return false;
  }

  /** Evicts a quarter at once, because each iteration of a map first skips its deleted entries. */
  #evict(): void {
    for (const [key, revision] of this.#revisions) {
      if (this.#bytes <= 0.75 * MAX_BYTES) {
        return;
      }
      this.#revisions.delete(key);
      this.#bytes -= KEY_BYTES + key.length;
      this.#completeFrom = revision + 1;
    }
  }
}

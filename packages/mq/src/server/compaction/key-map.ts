// Hot path: per compacted message.
import { hash } from "node:crypto";

/** Four words of the key's digest, and the value plus one. */
const SLOT_WORDS = 5;
const SLOTS_PER_KEY = 1.25;
export const BYTES_PER_KEY: number = 4 * SLOT_WORDS * SLOTS_PER_KEY;

/** A hash table of fixed size from keys to 32-bit values. It identifies a key by 128 bits of its SHA-256 digest. */
export class KeyMap {
  readonly #slots: Uint32Array;
  readonly #capacity: number;
  readonly #digest = new Uint32Array(4);
  readonly #digestBytes = Buffer.from(this.#digest.buffer);
  #size = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
    this.#slots = new Uint32Array(Math.ceil(capacity * SLOTS_PER_KEY) * SLOT_WORDS);
  }

  /** Returns false if the key is new and the table is full. */
  set(key: Buffer, value: number): boolean {
    const at = this.#find(key);
    if (this.#slots[at + 4] === 0) {
      if (this.#size === this.#capacity) {
        return false;
      }
      this.#size++;
      this.#slots.set(this.#digest, at);
    }
    this.#slots[at + 4] = value + 1;
    return true;
  }

  /** Returns -1 for a missing key. */
  get(key: Buffer): number {
    return (this.#slots[this.#find(key) + 4] as number) - 1;
  }

  clear(): void {
    if (this.#size > 0) {
      this.#slots.fill(0);
      this.#size = 0;
    }
  }

  /** The slot of the key, or the free slot for it. */
  #find(key: Buffer): number {
    const slots = this.#slots;
    const digest = this.#digest;
    this.#digestBytes.write(hash("sha256", key, "binary"), "binary");
    let at = ((digest[0] as number) * SLOT_WORDS) % slots.length;
    while (
      slots[at + 4] !== 0 &&
      (slots[at] !== digest[0] ||
        slots[at + 1] !== digest[1] ||
        slots[at + 2] !== digest[2] ||
        slots[at + 3] !== digest[3])
    ) {
      at = (at + SLOT_WORDS) % slots.length;
    }
    return at;
  }
}

// Hot path: per operation. Bench: bench/store.bench.ts. No closures, no views, no strings.
//
// The index consists of 64 hash tables that grow independently, with a random seed per process.
//
// Costs: The project maintains its own hash table. The table cannot serve range queries, so creating or deleting a key must
// also update its directory's sorted child list.
//
// Rejected alternatives:
// - One `Map` needs a string for each lookup, and is slower.
// - One `Map` per directory needs a lookup and a string for each segment of the key.
// - A single hash table would block all requests while it doubles.
// - Sorting children on the first list can stall a leader long enough to lose its leadership.
import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { isKeyAt, MAX_KEY_BYTES, type ByteKey } from "./byte-key.ts";
import type { Node } from "./node.ts";

/** The index is sharded into tables that grow independently, so no write has to rehash all nodes. */
const TABLE_BITS = 6;
const INITIAL_SLOTS = 8;
/** Keeps 1.5 to 3 slots per node, which gives short probes for little memory. */
const FULL_NUMERATOR = 2;
const FULL_DENOMINATOR = 3;
/** The hash value that marks a free slot. */
const FREE = 0;

/** Holds the bytes of a key during one call. */
const scratch: Buffer = Buffer.alloc(MAX_KEY_BYTES);

/**
 * Finds nodes by key bytes directly in a request or log entry. A Map would need a string first, and
 * creating it costs as much as the lookup.
 */
export class KeyIndex {
  /** Random per process, so that an attacker cannot choose colliding keys. */
  readonly #seed: number = randomInt(2 ** 32) | 0;
  /** Unused tables share `NO_NODES`, because a process may have thousands of small trees. */
  readonly #tables: HashTable[] = Array.from({ length: 1 << TABLE_BITS }, () => NO_NODES);
  #count = 0;
  /** Nodes from `addLater`, by table. */
  #waiting: (Waiting | undefined)[] = [];
  #waitingCount = 0;

  get count(): number {
    return this.#count;
  }

  /** Returns the node whose key is buf[start, end), or null. */
  find(buf: Buffer, start: number, end: number): Node | null {
    const hash = hashBytes(this.#seed, buf, start, end);
    return this.#tableOf(hash).find(hash, buf, start, end);
  }

  hash(buf: Buffer, start: number, end: number): number {
    return hashBytes(this.#seed, buf, start, end);
  }

  /** Loads the first slot for `hash` into the CPU cache, and returns a value derived from it. */
  touch(hash: number): number {
    return this.#tableOf(hash).touch(hash);
  }

  /** Returns a node with this hash, or null, without reading any node. */
  likely(hash: number): Node | null {
    return this.#tableOf(hash).likely(hash);
  }

  /** Like `find`, but takes a string and is slower. */
  findKey(key: ByteKey): Node | null {
    return key.length > MAX_KEY_BYTES ? null : this.find(scratch, 0, this.#spell(key));
  }

  /** Adds a node. Its key must not be in the index. */
  add(node: Node): void {
    const hash = this.#hashOf(node);
    this.#tableAt(hash >>> (32 - TABLE_BITS)).add(hash, node);
    this.#count++;
  }

  /**
   * Queues a node with the key buf[start, end), which cannot be found until `settle`. Each table is
   * then sized once and stays in the CPU cache while it is filled.
   */
  addLater(node: Node, buf: Buffer, start: number, end: number): void {
    const hash = hashBytes(this.#seed, buf, start, end);
    const waiting = (this.#waiting[hash >>> (32 - TABLE_BITS)] ??= { hashes: [], nodes: [] });
    waiting.hashes.push(hash);
    waiting.nodes.push(node);
    this.#waitingCount++;
  }

  settle(): void {
    if (this.#waitingCount > 0) {
      for (const [at, waiting] of this.#waiting.entries()) {
        if (waiting !== undefined) {
          this.#tableAt(at).addAll(waiting.hashes, waiting.nodes);
        }
      }
      this.#count += this.#waitingCount;
      this.#waitingCount = 0;
      this.#waiting = [];
    }
  }

  /** Removes a node that has been added. */
  remove(node: Node): void {
    const hash = this.#hashOf(node);
    this.#tableOf(hash).remove(hash, node);
    this.#count--;
  }

  /** Returns a table for insertion, creating it if needed. */
  #tableAt(at: number): HashTable {
    let table = this.#tables[at] as HashTable;
    if (table === NO_NODES) {
      table = new HashTable();
      this.#tables[at] = table;
    }
    return table;
  }

  #tableOf(hash: number): HashTable {
    return this.#tables[hash >>> (32 - TABLE_BITS)] as HashTable;
  }

  #hashOf(node: Node): number {
    return hashBytes(this.#seed, scratch, 0, this.#spell(node.key));
  }

  /** Writes the key to the scratch buffer and returns its length. */
  #spell(key: ByteKey): number {
    return scratch.write(key, 0, "latin1");
  }
}

/** Nodes queued for bulk insertion, with their hashes. */
interface Waiting {
  readonly hashes: number[];
  readonly nodes: Node[];
}

/**
 * Open addressing with linear probing. Each slot's hash is stored in a parallel array, so a lookup
 * rarely reads other nodes.
 */
class HashTable {
  #hashes = new Int32Array(INITIAL_SLOTS);
  #slots: (Node | null)[] = freeSlots(INITIAL_SLOTS);
  #count = 0;

  find(hash: number, buf: Buffer, start: number, end: number): Node | null {
    const hashes = this.#hashes;
    const mask = hashes.length - 1;
    for (let slot = hash & mask; hashes[slot] !== FREE; slot = (slot + 1) & mask) {
      if (hashes[slot] === hash) {
        const node = this.#slots[slot] as Node;
        if (isKeyAt(node.key, buf, start, end)) {
          return node;
        }
      }
    }
    return null;
  }

  touch(hash: number): number {
    const slot = hash & (this.#hashes.length - 1);
    return (this.#hashes[slot] as number) ^ Number(this.#slots[slot] === null);
  }

  likely(hash: number): Node | null {
    const hashes = this.#hashes;
    const mask = hashes.length - 1;
    let slot = hash & mask;
    while (hashes[slot] !== FREE && hashes[slot] !== hash) {
      slot = (slot + 1) & mask;
    }
    return this.#slots[slot] ?? null;
  }

  add(hash: number, node: Node): void {
    this.#makeRoom(1);
    this.#count++;
    this.#store(hash, node);
  }

  addAll(hashes: readonly number[], nodes: readonly Node[]): void {
    this.#makeRoom(nodes.length);
    this.#count += nodes.length;
    for (let i = 0; i < nodes.length; i++) {
      this.#store(hashes[i] as number, nodes[i] as Node);
    }
  }

  remove(hash: number, node: Node): void {
    const hashes = this.#hashes;
    const slots = this.#slots;
    const mask = hashes.length - 1;
    let free = hash & mask;
    while (slots[free] !== node) {
      assert(hashes[free] !== FREE, "the node to remove is not in the index");
      free = (free + 1) & mask;
    }
    // Backward-shift deletion: moves displaced nodes into the gap, so that probes never stop early.
    for (let slot = (free + 1) & mask; hashes[slot] !== FREE; slot = (slot + 1) & mask) {
      const candidate = hashes[slot] as number;
      const probed = (slot - candidate) & mask;
      if (probed >= ((slot - free) & mask)) {
        hashes[free] = candidate;
        slots[free] = slots[slot] as Node;
        free = slot;
      }
    }
    hashes[free] = FREE;
    slots[free] = null;
    this.#count--;
  }

  #store(hash: number, node: Node): void {
    const hashes = this.#hashes;
    const mask = hashes.length - 1;
    let slot = hash & mask;
    while (hashes[slot] !== FREE) {
      slot = (slot + 1) & mask;
    }
    hashes[slot] = hash;
    this.#slots[slot] = node;
  }

  #makeRoom(more: number): void {
    const needed = (this.#count + more) * FULL_DENOMINATOR;
    let { length } = this.#hashes;
    if (needed > length * FULL_NUMERATOR) {
      while (needed > length * FULL_NUMERATOR) {
        length *= 2;
      }
      this.#resize(length);
    }
  }

  #resize(length: number): void {
    const hashes = this.#hashes;
    const slots = this.#slots;
    this.#hashes = new Int32Array(length);
    this.#slots = freeSlots(length);
    for (let slot = 0; slot < hashes.length; slot++) {
      const hash = hashes[slot] as number;
      if (hash !== FREE) {
        this.#store(hash, slots[slot] as Node);
      }
    }
  }
}

const NO_NODES = new HashTable();

function freeSlots(count: number): (Node | null)[] {
  // oxlint-disable-next-line unicorn/no-new-array -- Array.from takes eight times as long for a large table.
  return new Array<Node | null>(count).fill(null);
}

/** Four bytes at a time, mixed by multiplication; never FREE. */
function hashBytes(seed: number, buf: Buffer, start: number, end: number): number {
  let hash = seed ^ (end - start);
  let at = start;
  for (const last = end - 4; at <= last; at += 4) {
    const word =
      (buf[at] as number) |
      ((buf[at + 1] as number) << 8) |
      ((buf[at + 2] as number) << 16) |
      ((buf[at + 3] as number) << 24);
    hash = Math.imul(hash ^ word, 0x85eb_ca6b);
    hash ^= hash >>> 15;
  }
  for (; at < end; at++) {
    hash = Math.imul(hash ^ (buf[at] as number), 0x85eb_ca6b);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  hash ^= hash >>> 16;
  return hash === FREE ? 1 : hash;
}

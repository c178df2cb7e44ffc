import type { KvChange } from "./open-watch.ts";

/** Buffers changes between a watch and its reader. */
export interface ChangeQueue {
  /** Always accepts the change. Returns false if the queue is now full. */
  push(change: KvChange): boolean;
  /** Returns null if the queue is empty. */
  shift(): KvChange | null;
  readonly isEmpty: boolean;
  clear(): void;
  /** The revisions of later changes are unrelated to the earlier ones. */
  forgetRevisions?(): void;
}

/** Maximum bytes buffered for one watch. A single change may exceed the limit. */
const MAX_BYTES = 4 << 20;
/** Estimated overhead of an event, excluding its key and values. */
const EVENT_BYTES = 200;

/** Queues every change, in order. */
export class EveryChange implements ChangeQueue {
  #changes: KvChange[] = [];
  #next = 0;
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#next === this.#changes.length;
  }

  push(change: KvChange): boolean {
    this.#changes.push(change);
    this.#bytes += sizeOf(change);
    return this.#bytes < MAX_BYTES;
  }

  shift(): KvChange | null {
    const change = this.#changes[this.#next];
    if (change === undefined) {
      return null;
    }
    this.#next++;
    if (this.#next * 2 >= this.#changes.length) {
      this.#changes = this.#changes.slice(this.#next);
      this.#next = 0;
    }
    this.#bytes -= sizeOf(change);
    return change;
  }

  clear(): void {
    this.#changes = [];
    this.#next = 0;
    this.#bytes = 0;
  }
}

function sizeOf({ events }: KvChange): number {
  let bytes = EVENT_BYTES;
  for (const { key, node, previous } of events) {
    bytes += EVENT_BYTES + key.length;
    bytes += node?.kind === "value" ? node.value.length : 0;
    bytes += previous?.kind === "value" ? previous.value.length : 0;
  }
  return bytes;
}

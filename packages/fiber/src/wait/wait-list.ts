// Hot path: per park and wake. Bench: bench/switch.bench.ts. No closures, no allocation.

/** Something a fiber can wait for. Its description appears in dumps and timeout errors. */
export interface WaitTarget {
  describeWait(): string;
}

/** A fiber's entry in a wait list. Reused for all waits of that fiber. */
export class WaitNode<P> {
  readonly parking: P;
  /** Data that the waiter passes to the waker. The list's owner defines its meaning. */
  payload: unknown;
  list: WaitList<P> | null;
  prev: WaitNode<P> | null;
  next: WaitNode<P> | null;

  constructor(parking: P) {
    this.parking = parking;
    this.payload = undefined;
    this.list = null;
    this.prev = null;
    this.next = null;
  }
}

/** A doubly linked FIFO list of waiting fibers. */
export class WaitList<P> {
  readonly #onLeave: (() => void) | null;
  #head: WaitNode<P> | null = null;
  #tail: WaitNode<P> | null = null;

  /** `onLeave` is called after a waiter times out or is interrupted. */
  constructor(onLeave: (() => void) | null = null) {
    this.#onLeave = onLeave;
  }

  get isEmpty(): boolean {
    return this.#head === null;
  }

  /** The node that has waited longest. */
  get head(): WaitNode<P> | null {
    return this.#head;
  }

  append(node: WaitNode<P>): void {
    const tail = this.#tail;
    node.list = this;
    node.prev = tail;
    node.next = null;
    if (tail === null) {
      this.#head = node;
    } else {
      tail.next = node;
    }
    this.#tail = node;
  }

  remove(node: WaitNode<P>): void {
    const prev = node.prev;
    const next = node.next;
    if (prev === null) {
      this.#head = next;
    } else {
      prev.next = next;
    }
    if (next === null) {
      this.#tail = prev;
    } else {
      next.prev = prev;
    }
    node.list = null;
    node.prev = null;
    node.next = null;
    node.payload = undefined;
  }

  /** Called when a node was removed by something other than the list's owner. */
  noteLeft(): void {
    this.#onLeave?.();
  }
}

import { FiberError } from "../fiber-error.ts";
import { beginWait } from "../wait/begin-wait.ts";
import type { FiberOp, WaitFinisher, Parking } from "../wait/parking.ts";
import { RingQueue } from "../scheduler/ring-queue.ts";
import { WaitList, type WaitTarget } from "../wait/wait-list.ts";

/** A bounded FIFO queue between fibers and other code on the same thread. Takers are served in arrival order. */
export class FiberChannel<T extends NonNullable<unknown>> {
  readonly name: string;
  readonly capacity: number;
  readonly #items: RingQueue<T>;
  readonly #takers = new WaitList<Parking>();
  readonly #putters = new WaitList<Parking>();
  readonly #takeTarget: WaitTarget;
  readonly #putTarget: WaitTarget;
  #isClosed = false;

  constructor(capacity: number, name = "unnamed") {
    if (!Number.isInteger(capacity) || capacity < 1) {
      throw new FiberError({
        code: "DT_FIBER_ARGUMENT",
        argument: "capacity",
        problem: `must be an integer of at least 1, got ${capacity}`,
      });
    }
    this.name = name;
    this.capacity = capacity;
    this.#items = new RingQueue<T>(Math.min(capacity, 16));
    this.#takeTarget = { describeWait: () => `an item of channel ${name}` };
    this.#putTarget = { describeWait: () => `room in channel ${name}` };
  }

  /** The number of queued items, excluding those of fibers that wait in `put`. */
  get size(): number {
    return this.#items.size;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Adds an item without waiting. Returns false if the channel is full or closed. */
  offer(item: T): boolean {
    // This cannot overtake a fiber that waits in put(), because waiters are admitted as soon as there is room.
    if (this.#isClosed || this.#items.size >= this.capacity) {
      return false;
    }
    this.#accept(item);
    return true;
  }

  /** Adds an item, waiting for room. Returns false if the channel is closed or `timeoutMs` elapses. */
  put(item: T, timeoutMs: number = Infinity): FiberOp<boolean> {
    const wait = beginWait<boolean>(this.#putTarget, false, timeoutMs);
    if (this.#isClosed) {
      wait.wake(false);
    } else if (this.offer(item)) {
      wait.wake(true);
    } else {
      wait.enlist(this.#putters, item);
      wait.limit(timeoutMs);
    }
    return wait;
  }

  /** Removes and returns the oldest item, or null if the channel is empty. */
  tryTake(): T | null {
    const item = this.#items.shift();
    if (item === undefined) {
      return null;
    }
    this.#admitPutter();
    return item;
  }

  /** Waits for an item. Returns null if the channel is closed and empty, or if `timeoutMs` elapses. */
  take(timeoutMs: number = Infinity): FiberOp<T | null> {
    const wait = beginWait<T | null>(this.#takeTarget, null, timeoutMs);
    const item = this.tryTake();
    if (item !== null || this.#isClosed) {
      wait.wake(item);
    } else {
      wait.enlist(this.#takers, undefined);
      wait.limit(timeoutMs);
    }
    return wait;
  }

  /**
   * Waits for at least one item, appends all available items to `into`, and returns their number.
   * This includes items that arrive between the wake-up and the resumption. Returns 0 if the
   * channel is closed and empty, or if `timeoutMs` elapses.
   */
  takeAll(into: T[], timeoutMs: number = Infinity): FiberOp<number> {
    const wait = beginWait<number>(this.#takeTarget, 0, timeoutMs);
    const drain = new Drain(this, into);
    wait.finishWith(drain);
    if (this.#items.size > 0 || this.#isClosed) {
      wait.wake(0);
    } else {
      wait.enlist(this.#takers, drain);
      wait.limit(timeoutMs);
    }
    return wait;
  }

  /** Rejects further items and wakes all waiters. Queued items can still be taken. */
  close(): void {
    this.#isClosed = true;
    for (let node = this.#takers.head; node !== null; node = this.#takers.head) {
      node.parking.wake(null);
    }
    for (let node = this.#putters.head; node !== null; node = this.#putters.head) {
      node.parking.wake(false);
    }
  }

  /** Passes an item to the longest-waiting taker, or queues it. */
  #accept(item: T): void {
    const taker = this.#takers.head;
    if (taker === null) {
      this.#items.push(item);
    } else if (taker.payload instanceof Drain) {
      taker.payload.into.push(item);
      taker.parking.wake(0);
    } else {
      taker.parking.wake(item);
    }
  }

  #admitPutter(): void {
    const putter = this.#putters.head;
    if (putter !== null) {
      // Only put() adds to this list, and its payload is a T.
      this.#items.push(putter.payload as T);
      putter.parking.wake(true);
    }
  }
}

/** The state of a `takeAll` call. The item that wakes the taker is appended to `into` immediately. */
class Drain<T extends NonNullable<unknown>> implements WaitFinisher {
  readonly into: T[];
  readonly #channel: FiberChannel<T>;
  readonly #lengthBefore: number;

  constructor(channel: FiberChannel<T>, into: T[]) {
    this.into = into;
    this.#channel = channel;
    this.#lengthBefore = into.length;
  }

  finishWait(): number {
    for (let item = this.#channel.tryTake(); item !== null; item = this.#channel.tryTake()) {
      this.into.push(item);
    }
    return this.into.length - this.#lengthBefore;
  }
}

import type { ClientCall, GroupRoute } from "./client-call.ts";

/** Interval for checking deadlines and retrying connections that may have capacity although no response arrived. */
const CHECK_MS = 50;

export interface BacklogEvents {
  routes(): Iterable<GroupRoute>;
  /** Dispatches the next call. The call returns through `putFirst` if the connection is still full. */
  onTurn(call: ClientCall): void;
  onExpired(call: ClientCall): void;
}

/**
 * Queues calls while their connection is at its flow control limit, their leader is suspected, or its predecessor has yet to return
 * earlier writes. They are sent in start order as other calls complete.
 */
export class Backlogs {
  readonly #events: BacklogEvents;
  #timer: NodeJS.Timeout | null = null;
  #isFull = false;
  /** Routes to drain after the current batch of responses. */
  readonly #due = new Set<GroupRoute>();
  /** Routes whose backlog is not in start order. */
  readonly #unsorted = new WeakSet<GroupRoute>();

  constructor(events: BacklogEvents) {
    this.#events = events;
  }

  /** Requeues a call that the connection could not accept. */
  putFirst(call: ClientCall): void {
    this.#isFull = true;
    call.route.backlog.unshift(call);
    this.#startTimer();
  }

  putLast(call: ClientCall): void {
    call.route.backlog.push(call);
    this.#startTimer();
  }

  /** Requeues a call that a node has turned away. */
  putBack(call: ClientCall): void {
    this.#unsorted.add(call.route);
    this.putLast(call);
    this.drain(call.route);
  }

  /** Called when a call has completed. */
  onRoom(route: GroupRoute): void {
    if (this.#due.size === 0) {
      setImmediate(() => {
        const routes = [...this.#due];
        this.#due.clear();
        for (const each of routes) {
          this.drain(each);
        }
      });
    }
    this.#due.add(route);
  }

  close(): void {
    clearInterval(this.#timer ?? undefined);
    this.#timer = null;
  }

  #startTimer(): void {
    this.#timer ??= setInterval(() => this.#onTimer(), CHECK_MS);
  }

  #onTimer(): void {
    const nowMs = performance.now();
    let count = 0;
    for (const route of this.#events.routes()) {
      for (const call of route.backlog.takeExpired(nowMs)) {
        this.#events.onExpired(call);
      }
      this.drain(route);
      count += route.backlog.count;
    }
    if (count === 0) {
      this.close();
    }
  }

  drain(route: GroupRoute): void {
    const { backlog } = route;
    if (route.isHeld()) {
      return;
    }
    if (this.#unsorted.delete(route)) {
      backlog.sort((a, b) => a.serial - b.serial);
    }
    this.#isFull = false;
    while (!this.#isFull) {
      const call = backlog.shift();
      if (call === null) {
        return;
      }
      this.#events.onTurn(call);
    }
  }
}

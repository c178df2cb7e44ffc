import type { ClientCall, GroupRoute } from "./client-call.ts";

/** Milliseconds between looks at deadlines, and at connections that may have room although no answer came. */
const LOOK_MS = 50;

export interface BacklogEvents {
  routes(): Iterable<GroupRoute>;
  /** The next call may go; comes back by `putFirst` when there was no room after all. */
  onTurn(call: ClientCall): void;
  onExpired(call: ClientCall): void;
}

/**
 * Calls that a connection has no room for: it takes as many as the other side handles at once, and some more. They go as
 * soon as others have ended, in the order of their start.
 */
export class Backlogs {
  readonly #events: BacklogEvents;
  #timer: NodeJS.Timeout | null = null;
  #isFull = false;
  /** Routes whose calls get their turn when the answers at hand are dealt with. */
  readonly #due = new Set<GroupRoute>();

  constructor(events: BacklogEvents) {
    this.#events = events;
  }

  /** The connection had no room for the call. */
  putFirst(call: ClientCall): void {
    this.#isFull = true;
    call.route.backlog.unshift(call);
    this.#look();
  }

  putLast(call: ClientCall): void {
    call.route.backlog.push(call);
    this.#look();
  }

  /** Some call has ended. */
  onRoom(route: GroupRoute): void {
    if (this.#due.size === 0) {
      setImmediate(() => {
        const routes = [...this.#due];
        this.#due.clear();
        for (const each of routes) {
          this.#drain(each);
        }
      });
    }
    this.#due.add(route);
  }

  close(): void {
    clearInterval(this.#timer ?? undefined);
    this.#timer = null;
  }

  #look(): void {
    this.#timer ??= setInterval(() => this.#onTimer(), LOOK_MS);
  }

  #onTimer(): void {
    const nowMs = performance.now();
    let count = 0;
    for (const route of this.#events.routes()) {
      for (const call of route.backlog.takeExpired(nowMs)) {
        this.#events.onExpired(call);
      }
      this.#drain(route);
      count += route.backlog.count;
    }
    if (count === 0) {
      this.close();
    }
  }

  #drain({ backlog }: GroupRoute): void {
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

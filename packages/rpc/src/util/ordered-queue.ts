/** One for all: most connections never have anything that waits. */
const NOTHING_BEFORE: Promise<void> = Promise.resolve();

/**
 * Keeps an order among things that get ready at times of their own: each acts when it is ready and all that came
 * before it have acted.
 */
export class OrderedQueue {
  #waiting = 0;
  #last: Promise<void> = NOTHING_BEFORE;

  get isEmpty(): boolean {
    return this.#waiting === 0;
  }

  /** `ready` never rejects, and what it resolves with never throws. */
  add(ready: Promise<() => void>): void {
    this.#waiting++;
    this.#last = this.#act(this.#last, ready);
  }

  async #act(before: Promise<void>, ready: Promise<() => void>): Promise<void> {
    const act = await ready;
    await before;
    this.#waiting--;
    act();
  }
}

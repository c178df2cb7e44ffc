/** Shared, because most connections never queue anything. */
const NOTHING_BEFORE: Promise<void> = Promise.resolve();

/** Runs asynchronously prepared actions in order. Each runs when it is ready and all earlier ones have run. */
export class OrderedQueue {
  #waiting = 0;
  #last: Promise<void> = NOTHING_BEFORE;

  get isEmpty(): boolean {
    return this.#waiting === 0;
  }

  /** `ready` must not reject, and its action must not throw. */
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

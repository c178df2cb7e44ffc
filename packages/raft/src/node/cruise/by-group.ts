// Hot path: per bundled batch. Bench: dt bench groups. No closures, no promises.

/** So many are found with one look into memory, where a Map needs three. A power of two. */
const NEAR_GROUPS = 4096;
const NEAR_MASK = NEAR_GROUPS - 1;

/** One thing for each group. */
export class ByGroup<T extends { readonly groupId: number }> {
  readonly #all = new Map<number, T>();
  /** Some of them, each at the place that its id has. */
  readonly #near: (T | null)[] = Array.from({ length: NEAR_GROUPS }, () => null);

  get size(): number {
    return this.#all.size;
  }

  get(groupId: number): T | undefined {
    const near = this.#near[groupId & NEAR_MASK];
    return near?.groupId === groupId ? near : this.#all.get(groupId);
  }

  set(thing: T): void {
    this.#all.set(thing.groupId, thing);
    this.#near[thing.groupId & NEAR_MASK] = thing;
  }

  delete(groupId: number): void {
    this.#all.delete(groupId);
    this.#near[groupId & NEAR_MASK] = null;
  }
}

// Hot path: per bundled write. Bench: dt bench groups. No closures, no promises.

/**
 * Keeps short-lived objects for many long-lived ones, which keep a number instead. V8 notes every reference from an old object
 * to a young one beside the old one's page; for thousands of owners none of these notes is in the processor's caches.
 */
export class Parking<T> {
  readonly #places: (T | null)[] = [];
  readonly #free: number[] = [];

  /** Returns its place. */
  park(thing: T): number {
    const place = this.#free.pop() ?? this.#places.length;
    this.#places[place] = thing;
    return place;
  }

  /** Once for each `park`. */
  take(place: number): T {
    const thing = this.#places[place] as T;
    this.#places[place] = null;
    this.#free.push(place);
    return thing;
  }
}

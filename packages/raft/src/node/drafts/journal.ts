// Hot path: per change. Bench: apps/bench service.
import { ABSENT, Access, bytesOf, DIRECT, Kind } from "./access.ts";

interface Added {
  readonly key: unknown;
  value: unknown;
}

/** The keys that an object, a map or a set has gained and lost. */
interface Overlay {
  /** Null for a deleted key. A key in this map hides that of the collection. */
  readonly keys: Map<unknown, Added | null>;
  /** In the order of insertion. An item counts only while `keys` has it. */
  readonly added: Added[];
  growth: number;
  deletedCount: number;
  /** Null until the keys are iterated after a deletion. */
  listing: Listing | null;
}

/** Lets an iteration start after the leading keys that are gone. A loop that deletes the first key would otherwise take quadratic time. */
interface Listing {
  /** The collection's own keys, as far as an iteration has read them from `rest`. */
  readonly seen: unknown[];
  readonly rest: Iterator<unknown>;
  firstSeen: number;
  firstAdded: number;
}

/**
 * Makes changes that can be undone, at a cost that does not depend on the size of the state. Most are made in place. Added and
 * deleted keys are kept aside, because a deleted key could not return to its position.
 */
export class Journal extends Access {
  readonly #overlays = new Map<object, Overlay>();
  readonly #undo: (() => void)[] = [];

  /** The argument with which `rollBack` returns to the current state. */
  get mark(): number {
    return this.#undo.length;
  }

  rollBack(mark: number): void {
    while (this.#undo.length > mark) {
      this.#undo.pop()?.();
    }
  }

  override get(target: object, kind: Kind, key: unknown): unknown {
    const added = this.#overlayOf(target)?.keys.get(key);
    if (added === undefined) {
      return DIRECT.get(target, kind, key);
    }
    return added === null ? ABSENT : added.value;
  }

  /** The size of a map or a set. */
  size(target: object): number {
    return (target as Set<unknown>).size + (this.#overlayOf(target)?.growth ?? 0);
  }

  override *keys(target: object, kind: Kind): IterableIterator<unknown> {
    let overlay = this.#overlayOf(target);
    let listing = null;
    if (overlay === undefined || overlay.deletedCount === 0) {
      for (const key of DIRECT.keys(target, kind)) {
        if ((overlay ??= this.#overlayOf(target))?.keys.has(key) !== true) {
          yield key;
        }
      }
      overlay ??= this.#overlayOf(target);
    } else {
      listing = overlay.listing ??= {
        seen: [],
        rest: DIRECT.keys(target, kind),
        firstSeen: 0,
        firstAdded: 0,
      };
      yield* remainingKeys(overlay, listing);
    }
    for (let at = listing?.firstAdded ?? 0; overlay && at < overlay.added.length; at++) {
      const added = overlay.added[at] as Added;
      if (overlay.keys.get(added.key) === added) {
        yield added.key;
      } else if (at === listing?.firstAdded) {
        listing.firstAdded++;
      }
    }
  }

  /** Like `Reflect.ownKeys`. */
  ownKeys(target: object): (string | symbol)[] {
    if (this.#overlayOf(target) === undefined) {
      return Reflect.ownKeys(target);
    }
    // An object lists its integer keys first.
    const ordered = {};
    for (const key of this.keys(target, Kind.object)) {
      DIRECT.set(ordered, Kind.object, key, null);
    }
    return Object.keys(ordered);
  }

  override set(target: object, kind: Kind, key: unknown, value: unknown): void {
    if (kind === Kind.array) {
      this.#setInArray(target as unknown[], key, value);
    } else if (kind === Kind.date) {
      this.#replace(target, kind, key, value, (target as Date).getTime());
    } else if (kind === Kind.bytes) {
      const start = key as number;
      const old = bytesOf(target).subarray(start, start + (value as Buffer).length);
      this.#replace(target, kind, key, value, Buffer.from(old));
    } else {
      const old = this.get(target, kind, key);
      const added = this.#overlayOf(target)?.keys.get(key);
      if (old === ABSENT) {
        this.#hide(target, key, { key, value });
      } else if (added) {
        added.value = value;
        this.#undo.push(() => (added.value = old));
      } else {
        this.#replace(target, kind, key, value, old);
      }
    }
  }

  override delete(target: object, kind: Kind, key: unknown): void {
    const old = this.get(target, kind, key);
    if (old === ABSENT) {
      return;
    }
    if (kind === Kind.array) {
      DIRECT.delete(target, kind, key);
      this.#undo.push(() => DIRECT.set(target, kind, key, old));
    } else {
      this.#hide(target, key, null);
    }
  }

  override clear(target: object, kind: Kind): void {
    for (const key of this.keys(target, kind)) {
      this.#hide(target, key, null);
    }
  }

  override splice(
    array: unknown[],
    start: number,
    count: number,
    items: readonly unknown[],
  ): unknown[] {
    const removed = DIRECT.splice(array, start, count, items);
    this.#undo.push(() => DIRECT.splice(array, start, items.length, removed));
    return removed;
  }

  #overlayOf(target: object): Overlay | undefined {
    return this.#overlays.size === 0 ? undefined : this.#overlays.get(target);
  }

  #replace(target: object, kind: Kind, key: unknown, value: unknown, old: unknown): void {
    DIRECT.set(target, kind, key, value);
    this.#undo.push(() => DIRECT.set(target, kind, key, old));
  }

  #setInArray(array: unknown[], key: unknown, value: unknown): void {
    const { length } = array;
    const old = DIRECT.get(array, Kind.array, key);
    if (key === "length") {
      const removed = array.slice(value as number);
      array.length = value as number;
      this.#undo.push(() => {
        const start = length - removed.length;
        array.length = start;
        DIRECT.splice(array, start, 0, removed);
      });
    } else if (old === ABSENT) {
      DIRECT.set(array, Kind.array, key, value);
      this.#undo.push(() => {
        DIRECT.delete(array, Kind.array, key);
        array.length = length;
      });
    } else {
      this.#replace(array, Kind.array, key, value, old);
    }
  }

  /** Adds an absent key, or deletes a present one if `added` is null. */
  #hide(target: object, key: unknown, added: Added | null): void {
    const overlay: Overlay = this.#overlays.get(target) ?? {
      keys: new Map(),
      added: [],
      growth: 0,
      deletedCount: 0,
      listing: null,
    };
    const before = overlay.keys.get(key);
    const growth = added === null ? -1 : 1;
    this.#overlays.set(target, overlay);
    overlay.keys.set(key, added);
    overlay.growth += growth;
    if (added === null) {
      overlay.deletedCount++;
    } else {
      overlay.added.push(added);
    }
    this.#undo.push(() => {
      overlay.growth -= growth;
      overlay.listing = null;
      if (added === null) {
        overlay.deletedCount--;
      } else {
        overlay.added.pop();
      }
      if (before === undefined) {
        overlay.keys.delete(key);
      } else {
        overlay.keys.set(key, before);
      }
    });
  }
}

/** The collection's own keys that the overlay does not hide. */
function* remainingKeys(overlay: Overlay, listing: Listing): Generator {
  const { seen, rest } = listing;
  for (let at = listing.firstSeen; ; at++) {
    if (at === seen.length) {
      const next = rest.next();
      if (next.done === true) {
        return;
      }
      seen.push(next.value);
    }
    if (!overlay.keys.has(seen[at])) {
      yield seen[at];
    } else if (at === listing.firstSeen) {
      listing.firstSeen++;
    }
  }
}

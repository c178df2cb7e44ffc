import { DIRECT, type Fields, isObject, Kind, kindOf } from "./access.ts";
import { reachedBy } from "./reached.ts";

/**
 * Replaces each view in a value with a deep copy, which the user can keep, clone and compare. The user's own objects, arrays, maps and sets
 * are changed in place. A view that this cannot reach, as in an iterator, remains.
 */
export function withoutViews<T>(value: T): T {
  if (!isObject(value)) {
    return value;
  }
  /** It grows during the loop. */
  const copies = new Map<object, object>();
  const replace = (item: unknown): unknown => {
    if (!isObject(item)) {
      return item;
    }
    const copy = copies.get(item) ?? emptyCopyOf(item);
    copies.set(item, copy);
    return copy;
  };
  const result = replace(value) as T;
  for (const [source, copy] of copies) {
    fill(source, copy, replace);
  }
  return result;
}

function emptyCopyOf(value: object): object {
  switch (reachedBy(value)?.kind) {
    case undefined:
      return value;
    case Kind.array:
      return Object.assign([], { length: (value as unknown[]).length });
    case Kind.map:
      return new Map();
    case Kind.set:
      return new Set();
    default:
      return {};
  }
}

/** `copy` is `source` for an object of the user. */
function fill(source: object, copy: object, replace: (item: unknown) => unknown): void {
  const kind = kindOf(source);
  if (kind === Kind.map || kind === Kind.set) {
    const entries = [...(source as Map<unknown, unknown>).entries()];
    const replaced = entries.map((entry) => entry.map(replace));
    if (copy !== source || entries.flat().some((item) => replace(item) !== item)) {
      DIRECT.clear(copy, kind);
      replaced.forEach(([key, item]) => DIRECT.set(copy, kind, key, item));
    }
  } else if (kind === Kind.object || kind === Kind.array) {
    for (const key of Object.keys(source)) {
      if (copy !== source) {
        DIRECT.set(copy, kind, key, replace((source as Fields)[key]));
        continue;
      }
      const item: unknown = Object.getOwnPropertyDescriptor(source, key)?.value;
      if (isObject(item) && replace(item) !== item) {
        Reflect.defineProperty(source, key, { value: replace(item) });
      }
    }
  }
}

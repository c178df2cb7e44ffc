import { isDate, isMap, isSet } from "node:util/types";
import { crc32 } from "node:zlib";
import { classOf, problemOf } from "./state-check.ts";

/** Text and bytes count as one value per this length. */
const VALUE_BYTES = 64;

export interface Inspection {
  readonly checksum: number;
  /** Names a value that a snapshot would not restore. Null if none was found. */
  readonly problem: string | null;
}

/**
 * Walks about `budget` values of a state, breadth first. Of a collection with more items it takes a run, which `seed` selects.
 * Equal states have equal checksums, which the bytes of `v8.serialize` do not guarantee.
 */
export function inspectState(
  state: object,
  budget: number = Infinity,
  seed: number = 0,
): Inspection {
  const queue = new Set<object>([state]);
  let left = budget;
  let checksum = 0;
  let problem: string | null = null;
  const add = (data: string | Uint8Array): void => {
    const part = data.length > budget * VALUE_BYTES ? data.slice(0, budget * VALUE_BYTES) : data;
    left -= 1 + part.length / VALUE_BYTES;
    checksum = crc32(part, checksum);
  };
  const visit = (value: unknown): void => {
    if (typeof value === "object" && value !== null) {
      queue.add(value);
      add("object");
    } else if (typeof value === "function" || typeof value === "symbol") {
      problem ??= problemOf(value);
    } else {
      add(`${typeof value} ${String(value)};`);
    }
  };
  for (const value of queue) {
    problem ??= problemOf(value);
    if (isDate(value)) {
      visit(value.getTime());
    } else if (ArrayBuffer.isView(value)) {
      add(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
    } else {
      const isCollection = isMap(value) || isSet(value);
      const keys = isCollection || Array.isArray(value) ? null : Object.keys(value);
      const size = isCollection ? value.size : (keys ?? (value as unknown[])).length;
      // Half of the budget is left for what the items contain.
      const count = Math.min(size, Math.ceil(left / 8));
      const skipped = (crc32(String(seed)) % Math.ceil(size / count || 1)) * count;
      let taken = 0;
      add(`${classOf(value)} ${size};`);
      for (const [key, item] of entriesOf(value, keys, skipped)) {
        visit(key);
        visit(item);
        if (++taken === count || left <= 0) {
          break;
        }
      }
    }
    if (left <= 0) {
      break;
    }
  }
  return { checksum, problem };
}

/** The entries of a collection from position `first` on. `keys` are those of a plain object. Skipping allocates nothing. */
function* entriesOf(
  value: object,
  keys: readonly string[] | null,
  first: number,
): Generator<readonly [unknown, unknown]> {
  if (isMap(value) || isSet(value)) {
    let at = 0;
    for (const key of value.keys()) {
      if (at++ >= first) {
        yield [key, isMap(value) ? value.get(key) : key];
      }
    }
    return;
  }
  for (let at = first; at < (keys ?? (value as unknown[])).length; at++) {
    const key = keys?.[at] ?? at;
    yield [key, (value as Record<string, unknown>)[key]];
  }
}

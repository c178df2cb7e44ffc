// Hot path: per operation of `dt bench compare redis`.
import { randomBytes } from "node:crypto";
import type { Operation } from "../harness/closed-loop.ts";
import { keyCycle, keyNames } from "../kv/key-names.ts";

export const STORE_OPERATIONS = ["put", "get"] as const;
export type StoreOperation = (typeof STORE_OPERATIONS)[number];

const FILL_KEYS = 500;

/** A key-value client whose gets resolve with a `Found`. */
export interface Store<Found> {
  put(slot: number, key: string, value: Buffer): Promise<unknown>;
  get(slot: number, key: string): Promise<Found>;
  /** Returns the value's length, or null if the key has none. */
  lengthOf(found: Found): number | null;
}

/** Builds the same load for any store. For gets, it first writes every key, and each get checks the value's length. */
export async function prepareLoad<Found>(
  store: Store<Found>,
  op: StoreOperation,
  keyCount: number,
  valueSize: number,
): Promise<Operation> {
  const keys = keyNames(keyCount);
  const next = keyCycle(keys);
  const value = randomBytes(valueSize);
  if (op === "put") {
    return (slot) => store.put(slot, next(), value);
  }
  for (let from = 0; from < keys.length; from += FILL_KEYS) {
    const some = keys.slice(from, from + FILL_KEYS);
    await Promise.all(some.map((key, slot) => store.put(slot, key, value)));
  }
  const check = (found: Found): void => {
    const length = store.lengthOf(found);
    if (length !== valueSize) {
      throw new Error(`a get returned ${length ?? "no"} bytes instead of ${valueSize}`);
    }
  };
  return (slot) => store.get(slot, next()).then(check);
}

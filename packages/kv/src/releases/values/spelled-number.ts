/**
 * The shortest form of each value that a document had as a number in another spelling. The bytes of such a value are its
 * spelling, which earlier versions read as a string or a number, as their schema requires.
 */
const CANONICAL = new WeakMap<Buffer, string>();

/** Returns the bytes of `spelling`, such as `1.10`, marked as the number `canonical`. A copy of them has no mark. */
export function spelledNumber(spelling: string, canonical: string): Buffer {
  const value = Buffer.from(spelling);
  CANONICAL.set(value, canonical);
  return value;
}

/** Returns the shortest form of a `spelledNumber`, and undefined for any other value. */
export function canonicalOf(value: Buffer | null): string | undefined {
  return value === null ? undefined : CANONICAL.get(value);
}

/** Whether any value is a `spelledNumber`. */
export function hasSpelledNumbers(values: ReadonlyMap<string, Buffer | null>): boolean {
  return [...values.values()].some((value) => canonicalOf(value) !== undefined);
}

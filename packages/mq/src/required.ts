/** Returns a value that an invariant guarantees. Throws if a bug has broken the invariant. */
export function required<T>(value: T | null | undefined, name: string): T {
  if (value === null || value === undefined) {
    throw new Error(`internal error: ${name} is missing`);
  }
  return value;
}

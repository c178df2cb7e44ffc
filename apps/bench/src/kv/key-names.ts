/** Returns the keys that both sides of a comparison use. */
export function keyNames(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `bench/key-${String(i).padStart(8, "0")}`);
}

/** Returns a function that cycles through the keys. */
export function keyCycle(keys: readonly string[]): () => string {
  let at = 0;
  return () => {
    at = at + 1 === keys.length ? 0 : at + 1;
    return keys[at] ?? "";
  };
}

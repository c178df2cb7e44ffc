/** The keys that both sides of a comparison get. */
export function keyNames(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `bench/key-${String(i).padStart(8, "0")}`);
}

/** Gives the keys one after the other, again and again. */
export function keyCycle(keys: readonly string[]): () => string {
  let at = 0;
  return () => {
    at = at + 1 === keys.length ? 0 : at + 1;
    return keys[at] ?? "";
  };
}

/** Removes the leading slash, which the store ignores. Leaves a double slash for the store to reject. */
export function trimKey(key: string): string {
  return key.startsWith("/") && !key.startsWith("//") ? key.slice(1) : key;
}

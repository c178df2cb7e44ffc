const MAX_LENGTH = 200;

/** Describes the keys of any command for an error message. */
export function describeArgument(argument: unknown): string {
  const keys = keysOf(argument);
  return keys === null
    ? quote(keyOf(argument) ?? "")
    : `${keys.length} keys starting with ${quote(keys[0] ?? "")}`;
}

/** Returns the key of a single-key command. */
export function keyOf(argument: unknown): string | undefined {
  if (typeof argument === "string") {
    return argument;
  }
  const { key, directory } = (argument ?? {}) as {
    readonly key?: string;
    readonly directory?: string;
  };
  return key ?? directory;
}

/** Formats a key for an error message. */
export function quote(key: string): string {
  return `key ${JSON.stringify(key.length > MAX_LENGTH ? `${key.slice(0, MAX_LENGTH)}...` : key)}`;
}

/** Returns the keys of a batch, or null for a single-key command. */
function keysOf(argument: unknown): readonly string[] | null {
  if (Array.isArray(argument)) {
    return argument.map(({ key }: { readonly key: string }) => key);
  }
  return (argument as { readonly keys?: readonly string[] } | null)?.keys ?? null;
}

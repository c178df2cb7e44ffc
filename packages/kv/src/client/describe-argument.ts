const MAX_LENGTH = 200;

/** Names the keys of a call for the message of its error, whichever command it is. */
export function describeArgument(argument: unknown): string {
  const keys = keysOf(argument);
  return keys === null
    ? quote(keyOf(argument) ?? "")
    : `${keys.length} keys from ${quote(keys[0] ?? "")}`;
}

/** The only key that the argument of a command is about. */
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

/** A key as it stands in a message. */
export function quote(key: string): string {
  return `key ${JSON.stringify(key.length > MAX_LENGTH ? `${key.slice(0, MAX_LENGTH)}...` : key)}`;
}

/** The keys of a batch; null for a command with one. */
function keysOf(argument: unknown): readonly string[] | null {
  if (Array.isArray(argument)) {
    return argument.map(({ key }: { readonly key: string }) => key);
  }
  return (argument as { readonly keys?: readonly string[] } | null)?.keys ?? null;
}

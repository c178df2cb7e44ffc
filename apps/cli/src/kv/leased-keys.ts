import { KvError, type KvClient, type KvNode } from "@dt/kv";
import { printable, warn, type Terminal } from "../terminal.ts";

/** Returns the directories above a key, innermost first, without the root. */
export function parentsOf(key: string): string[] {
  const parents: string[] = [];
  for (let at = key.lastIndexOf("/"); at > 0; at = key.lastIndexOf("/", at - 1)) {
    parents.push(key.slice(0, at));
  }
  return parents;
}

/** Returns the keys that end with a lease: their own, or that of a directory above them. */
export function leasedKeys(nodes: ReadonlyMap<string, KvNode>): Set<string> {
  const leased = new Set<string>();
  // Directories precede their contents.
  for (const [key, { lease }] of nodes) {
    if (lease !== undefined || (leased.size > 0 && leased.has(parentsOf(key)[0] ?? ""))) {
      leased.add(key);
    }
  }
  return leased;
}

/** Whether a directory above the key has a lease. Checks only the directories that the user may read. */
export async function hasLeasedParent(
  tree: KvClient,
  key: string,
  revision?: number,
): Promise<boolean> {
  for (const parent of parentsOf(key)) {
    try {
      if ((await tree.get(parent, { revision }))?.lease !== undefined) {
        return true;
      }
    } catch (error) {
      if (isDenied(error)) {
        return false;
      }
      throw error;
    }
  }
  return false;
}

export function isDenied(error: unknown): boolean {
  return error instanceof KvError && error.code === "DT_KV_DENIED";
}

/** Reports the keys that a command skips because of their leases. */
export function warnOfLeased({ stderr }: Terminal, keys: readonly string[]): void {
  const [first] = keys;
  if (first !== undefined) {
    const more = keys.length > 1 ? ` and ${keys.length - 1} more` : "";
    warn(stderr, `dt: skipped keys that belong to a lease: ${printable(first)}${more}\n`);
  }
}

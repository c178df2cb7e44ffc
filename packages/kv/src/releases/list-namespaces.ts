import type { KvClient } from "../client/kv-client.ts";
import { listEntries } from "../client/list-entries.ts";
import type { KvKey } from "../command/read/list.ts";
import { ReleaseKeys, RELEASES_ROOT } from "./records/release-keys.ts";

/**
 * Lists all namespaces that have a draft, a release or a policy, in tree order. With `prefix`, lists only that
 * namespace and those below it, and needs permission only there.
 */
export async function listNamespaces(kv: KvClient, prefix: string = ""): Promise<string[]> {
  const found: string[] = [];
  const waiting = [prefix === "" ? RELEASES_ROOT : new ReleaseKeys(prefix).root];
  for (let directory = waiting.pop(); directory !== undefined; directory = waiting.pop()) {
    const children = await childrenOf(kv, directory);
    const isNamespace = children.some(
      ({ key, kind }) =>
        directory !== RELEASES_ROOT &&
        (kind === "value" ? /\/(?:current|draft)$/u : /\/releases$/u).test(key),
    );
    if (isNamespace) {
      found.push(directory.slice(RELEASES_ROOT.length + 1));
    }
    // Skip a namespace's own directories, which may be large.
    const below = children.filter(
      ({ key, kind }) =>
        kind === "directory" && !(isNamespace && /\/(?:history|instances|releases)$/u.test(key)),
    );
    waiting.push(...below.map(({ key }) => key).toReversed());
  }
  return found;
}

export async function childrenOf(kv: KvClient, directory: string): Promise<KvKey[]> {
  const children: KvKey[] = [];
  for await (const child of listEntries((startAfter) => kv.listKeys(directory, { startAfter }))) {
    children.push(child);
  }
  return children;
}

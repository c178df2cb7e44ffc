// The secret keys of `web` are secret in its profiles, such as `web/prod`. A reader of a profile asks the parent. The keys are also
// copied to the profile, for readers that have no permission on the parent.
import type { KvClient } from "../client/kv-client.ts";
import { KvError } from "../errors.ts";
import { childrenOf } from "./list-namespaces.ts";
import { ReleaseKeys } from "./release-keys.ts";
import { readPolicy, toRecord } from "./release-records.ts";

const OWN_DIRECTORY = /\/(?:history|instances|releases)$/u;

/** Returns the secret keys of the parent namespace, or none if they cannot be read. */
export async function parentSecrets(
  kv: KvClient,
  { parent }: ReleaseKeys,
): Promise<readonly string[]> {
  if (parent === null) {
    return [];
  }
  const read = async (): Promise<readonly string[]> =>
    readPolicy(parent.policy, await kv.get(parent.policy)).secrets;
  return (await read().catch(unlessUnusable)) ?? [];
}

/** Marks keys secret in each published profile that the client may change. */
export async function markInProfiles(
  kv: KvClient,
  keys: ReleaseKeys,
  secrets: readonly string[],
): Promise<void> {
  const children = (await childrenOf(kv, keys.root).catch(unlessUnusable)) ?? [];
  for (const { key, kind } of children) {
    if (kind === "directory" && !OWN_DIRECTORY.test(key)) {
      const profile = new ReleaseKeys(keys.namespace + key.slice(keys.root.length));
      await mark(kv, profile, secrets).catch(unlessUnusable);
    }
  }
}

async function mark(kv: KvClient, keys: ReleaseKeys, added: readonly string[]): Promise<void> {
  while ((await kv.get(keys.current)) !== null) {
    const node = await kv.get(keys.policy);
    const policy = readPolicy(keys.policy, node);
    const secrets = [...new Set([...policy.secrets, ...added])].toSorted();
    const expected = { revision: node?.modRevision ?? 0 };
    if (
      secrets.length === policy.secrets.length ||
      (await kv.cas(keys.policy, expected, toRecord({ ...policy, secrets }))).isSwapped
    ) {
      return;
    }
  }
}

/** Another namespace that is forbidden or corrupt must not block this one. */
function unlessUnusable(error: unknown): null {
  if (error instanceof KvError && ["DT_KV_DENIED", "DT_KV_RELEASE_DAMAGED"].includes(error.code)) {
    return null;
  }
  throw error;
}

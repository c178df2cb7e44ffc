// The secret keys of `web` are secret in its profiles, such as `web/prod`. A reader of a profile asks the parent. A new mark is also
// copied to the published profiles, for readers that have no permission on the parent.
import type { KvClient } from "../../client/kv-client.ts";
import { KvError } from "../../errors.ts";
import { childrenOf } from "../list-namespaces.ts";
import { ReleaseKeys } from "../records/release-keys.ts";
import { readPolicy, toRecord } from "../records/release-records.ts";

const OWN_DIRECTORY = /\/(?:history|instances|releases)$/u;
const UNUSABLE = new Set(["DT_KV_DENIED", "DT_KV_RELEASE_DAMAGED", "DT_KV_KEY_TOO_LONG"]);

/** Spring's name for the settings that all applications share. */
export const SHARED = "application";

interface OtherSecrets {
  readonly related: readonly string[];
  /** The namespaces whose secret keys the client may not read. */
  readonly denied: readonly string[];
}

/** Returns the secret keys of the related namespaces, which include the parent. One that cannot be read has none. */
export async function otherSecrets(
  kv: Pick<KvClient, "get">,
  { namespace }: ReleaseKeys,
): Promise<OtherSecrets> {
  const denied: string[] = [];
  const read = async (name: string): Promise<readonly string[]> => {
    const { policy } = new ReleaseKeys(name);
    const node = await kv.get(policy).catch((error: unknown) => {
      if (error instanceof KvError && error.code === "DT_KV_DENIED") {
        denied.push(name);
      }
      throw error;
    });
    return readPolicy(policy, node).secrets;
  };
  const related = await Promise.all(
    relatedTo(namespace).map((name) => read(name).catch(unlessUnusable)),
  );
  return {
    related: related.flatMap((secrets) => secrets ?? []),
    denied,
  };
}

/** A namespace is `[LABEL/]APPLICATION[/PROFILE]`. Its name does not tell whether it has a profile, so both readings count. */
function relatedTo(namespace: string): string[] {
  const path = namespace.split("/");
  const names = [path.length - 1, Math.max(0, path.length - 2)].flatMap((at) =>
    [path.slice(0, at), []].flatMap((label) =>
      [path[at], SHARED].flatMap((application) =>
        [[], path.slice(at + 1)].map((profile) => [...label, application, ...profile].join("/")),
      ),
    ),
  );
  return [...new Set(names)].filter((name) => name !== namespace);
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

/** Another namespace that is forbidden, corrupt or has too long a name must not block this one. */
function unlessUnusable(error: unknown): null {
  if (error instanceof KvError && UNUSABLE.has(error.code)) {
    return null;
  }
  throw error;
}

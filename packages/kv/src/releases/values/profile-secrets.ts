// The secret keys of `web` are secret in related namespaces, such as `web/prod`. The server tells them to every reader of those. A new mark
// is also copied to the published profiles, whose instances read only their own policy.
import { RpcError } from "@dt/rpc";
import type { KvClient } from "../../client/kv-client.ts";
import { KvError } from "../../errors.ts";
import { childrenOf } from "../list-namespaces.ts";
import { policyOf, ReleaseKeys } from "../records/release-keys.ts";
import { orDamage, readPolicy, toRecord, type RecordNode } from "../records/release-records.ts";

const OWN_DIRECTORY = /\/(?:history|instances|releases)$/u;
/** A node of 0.6.0 lacks the command, and a custom `authorize` may not list it. */
const UNSERVED = new Set(["DT_RPC_UNKNOWN_COMMAND", "DT_RPC_DENIED"]);
const UNUSABLE = new Set(["DT_KV_DENIED", "DT_KV_RELEASE_DAMAGED", "DT_KV_KEY_TOO_LONG"]);

/** Spring's name for the settings that all applications share. */
export const SHARED = "application";

/** The calls that read marks. */
export type MarkReader = Pick<KvClient, "get" | "relatedSecrets">;

interface OtherSecrets {
  readonly related: readonly string[];
  /** The policy keys whose marks are missing, because the node runs 0.6.0 and the client may not read them. */
  readonly denied: readonly string[];
}

/** Returns the secret keys of the related namespaces, which include the parent. */
export async function otherSecrets(kv: MarkReader, keys: ReleaseKeys): Promise<OtherSecrets> {
  try {
    return { related: await kv.relatedSecrets(keys.policy), denied: [] };
  } catch (error) {
    if (!(error instanceof RpcError && UNSERVED.has(error.remoteCode ?? ""))) {
      throw error;
    }
  }
  const denied: string[] = [];
  const read = async (key: string): Promise<readonly string[]> => {
    const node = await kv.get(key).catch((error: unknown) => {
      if (error instanceof KvError && error.code === "DT_KV_DENIED") {
        denied.push(key);
      }
      return unlessUnusable(error);
    });
    return marksIn(key, node);
  };
  const related = await Promise.all(relatedPolicies(keys.namespace).map(read));
  return { related: related.flat(), denied: denied.toSorted() };
}

/** Returns the secret keys of a related namespace. A corrupt policy has none, so that it does not block other namespaces. */
export function marksIn(key: string, node: RecordNode | null): readonly string[] {
  const policy = orDamage(() => readPolicy(key, node));
  return policy instanceof KvError ? [] : policy.secrets;
}

/** Returns the policy keys of the related namespaces. A namespace is `[LABEL/]APPLICATION[/PROFILE]`. Its name does not tell whether it has a profile, so both readings count. */
export function relatedPolicies(namespace: string): string[] {
  const path = namespace.split("/");
  const names = [path.length - 1, Math.max(0, path.length - 2)].flatMap((at) =>
    [path.slice(0, at), []].flatMap((label) =>
      [path[at], SHARED].flatMap((application) =>
        [[], path.slice(at + 1)].map((profile) => [...label, application, ...profile].join("/")),
      ),
    ),
  );
  return [...new Set(names)].filter((name) => name !== namespace).map(policyOf);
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

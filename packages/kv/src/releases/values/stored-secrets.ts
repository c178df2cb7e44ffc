import type { KvClient } from "../../client/kv-client.ts";
import type { KvNode } from "../../command/node-record.ts";
import { KvError } from "../../errors.ts";
import { ReleaseKeys, RELEASES_ROOT } from "../records/release-keys.ts";
import { fromReleaseRecord, orDamage, readDraft, readPolicy } from "../records/release-records.ts";
import { otherSecrets } from "./profile-secrets.ts";
import { isSecret } from "./secrets.ts";

/** The records that contain values. */
const RECORD = new RegExp(`^${RELEASES_ROOT}/(.+)/(?:draft|releases/\\d+)$`, "u");

/**
 * Returns a namespace whose draft or release among `nodes` has a marked secret, or null. A record counts as secret if its
 * namespace's marks cannot be read, or if the namespace has marks and the record is corrupt.
 */
export async function namespaceWithSecrets(
  kv: KvClient,
  nodes: ReadonlyMap<string, KvNode>,
): Promise<string | null> {
  const records = Map.groupBy(nodes, ([key, { kind }]) =>
    kind === "value" ? RECORD.exec(key)?.[1] : undefined,
  );
  for (const [namespace, all] of records) {
    if (namespace !== undefined) {
      const marks = await marksOf(kv, namespace);
      if (marks === null || (marks.length > 0 && all.some((each) => hasSecret(each, marks)))) {
        return namespace;
      }
    }
  }
  return null;
}

/** Null if they are denied or corrupt, or if the name is not that of a namespace. */
async function marksOf(kv: KvClient, namespace: string): Promise<readonly string[] | null> {
  try {
    const keys = new ReleaseKeys(namespace);
    const { secrets } = readPolicy(keys.policy, await kv.get(keys.policy));
    return [...secrets, ...(await otherSecrets(kv, keys)).related];
  } catch (error) {
    if (error instanceof KvError) {
      return null;
    }
    throw error;
  }
}

function hasSecret([key, node]: readonly [string, KvNode], marks: readonly string[]): boolean {
  const names = orDamage(() =>
    key.endsWith("/draft")
      ? readDraft(key, node).flatMap((entry) => (entry.value === undefined ? [] : entry.key))
      : [...fromReleaseRecord(key, node).values.keys()],
  );
  return names instanceof KvError || names.some((name) => isSecret(name, marks));
}

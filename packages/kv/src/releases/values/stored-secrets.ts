import type { KvNode } from "../../command/node-record.ts";
import { KvError } from "../../errors.ts";
import { ReleaseKeys, RELEASES_ROOT } from "../records/release-keys.ts";
import { fromReleaseRecord, orDamage, readDraft, readPolicy } from "../records/release-records.ts";
import { otherSecrets, type MarkReader } from "./profile-secrets.ts";
import { isSecret } from "./secrets.ts";

/** The records that contain values. */
const RECORD = new RegExp(`^${RELEASES_ROOT}/(.+)/(?:draft|releases/\\d+)$`, "u");

/** A key with one of its present or past nodes. */
export type KeyNode = readonly [key: string, node: KvNode | null | undefined];

type StoredRecord = readonly [key: string, node: KvNode];

/** Returns the drafts and releases among `nodes`, by namespace. */
export function recordsByNamespace(nodes: Iterable<KeyNode>): Map<string, StoredRecord[]> {
  const records = new Map<string, StoredRecord[]>();
  for (const [key, node] of nodes) {
    const namespace = RECORD.exec(key)?.[1];
    if (namespace !== undefined && node?.kind === "value") {
      const all = records.get(namespace) ?? [];
      all.push([key, node]);
      records.set(namespace, all);
    }
  }
  return records;
}

/** Whether the payload of a log entry may name a draft or a release. Every kind of write has its keys verbatim, also inside a session. */
export function mayHaveRecord(payload: Buffer): boolean {
  const at = payload.indexOf(`${RELEASES_ROOT}/`);
  return at >= 0 && /\/(?:draft|releases\/\d)/u.test(payload.toString("latin1", at));
}

/**
 * Whether a draft or release of the namespace may have a marked secret. A record counts as secret if the marks cannot be read,
 * if they may have been deleted with the namespace, or if the namespace has marks and the record is corrupt.
 */
export async function mayHaveSecret(
  kv: MarkReader,
  namespace: string,
  records: readonly StoredRecord[],
): Promise<boolean> {
  const marks = await marksOf(kv, namespace);
  return marks === null || (marks.length > 0 && records.some((each) => hasSecret(each, marks)));
}

/** Null if they are denied or corrupt, or if there is no such namespace. */
async function marksOf(kv: MarkReader, namespace: string): Promise<readonly string[] | null> {
  try {
    const keys = new ReleaseKeys(namespace);
    const policy = await kv.get(keys.policy);
    if ((policy ?? (await kv.get(keys.releases)) ?? (await kv.get(keys.draft))) === null) {
      return null;
    }
    return [...readPolicy(keys.policy, policy).secrets, ...(await otherSecrets(kv, keys)).related];
  } catch (error) {
    if (error instanceof KvError) {
      return null;
    }
    throw error;
  }
}

function hasSecret([key, node]: StoredRecord, marks: readonly string[]): boolean {
  const names = orDamage(() =>
    key.endsWith("/draft")
      ? readDraft(key, node).flatMap((entry) => (entry.value === undefined ? [] : entry.key))
      : [...fromReleaseRecord(key, node).values.keys()],
  );
  return names instanceof KvError || names.some((name) => isSecret(name, marks));
}

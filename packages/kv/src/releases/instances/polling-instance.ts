import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { KvClient } from "../../client/kv-client.ts";
import type { KvNode } from "../../command/node-record.ts";
import { KvError } from "../../errors.ts";
import { UNASSIGNED } from "../records/assignment.ts";
import type { Assignment } from "../records/canary-rule.ts";
import { RECORD_TTL_MS, type InstanceTraits } from "./instance-record.ts";
import type { ReleaseKeys } from "../records/release-keys.ts";
import { orDamage, readChange, readInstance, toRecord } from "../records/release-records.ts";

/** The assignment of a namespace, and the revisions on which its formatted releases depend. */
export interface StoredAssignment {
  readonly assignment: Assignment;
  /** The mod revision of the assignment, or 0 if there is none. */
  readonly revision: number;
  /** The mod revision of the policy, or 0 if there is none. */
  readonly policyRevision: number;
}

export async function readAssignment(
  kv: KvClient,
  { current, policy }: ReleaseKeys,
): Promise<StoredAssignment> {
  const [node, rules] = await Promise.all([kv.get(current), kv.get(policy)]);
  return {
    assignment: node === null ? UNASSIGNED : readChange(current, node),
    revision: node?.modRevision ?? 0,
    policyRevision: rules?.modRevision ?? 0,
  };
}

/** The status of an instance without a connection of its own. All its state is in the tree, so any node can serve its next request. */
export interface PollReport {
  /** The result of `pollRecordKey`. */
  readonly key: string;
  readonly instance: InstanceTraits;
  /** The release that the instance runs, or has rejected because of `problem`. */
  readonly release: number;
  readonly problem: string | null;
  /** See `InstanceReport`. */
  readonly isUnconfirmed: boolean;
}

/** Equal IDs of different users have separate records. */
export function pollRecordKey({ instances }: ReleaseKeys, user: string, id: string): string {
  return `${instances}/${createHash("sha256").update(`${user}\0${id}`).digest("hex").slice(0, 32)}`;
}

/**
 * Records the reports, which must have different keys. A record expires unless this is repeated. An unchanged report only
 * renews its lease. Rejects with the first failure, after all reports have been tried.
 */
export async function recordPolls(kv: KvClient, reports: readonly PollReport[]): Promise<void> {
  const nodes = await Promise.all(reports.map(({ key }) => kv.get(key)));
  const leases = nodes.flatMap((node) => node?.lease ?? []);
  const remaining = leases.length === 0 ? [] : await kv.leases.renew(leases);
  const alive = new Set(leases.filter((_, i) => remaining[i] !== 0));
  const writes = reports.map((report, i) => write(kv, report, nodes[i] ?? null, alive));
  await Promise.allSettled(writes);
  await Promise.all(writes);
}

async function write(
  kv: KvClient,
  { key, instance, release, problem, isUnconfirmed }: PollReport,
  node: KvNode | null,
  alive: ReadonlySet<bigint>,
): Promise<void> {
  const stored = node === null ? null : orDamage(() => readInstance(key, node));
  const last = stored instanceof KvError ? null : stored;
  const kept = last === null || last.release === release ? 0 : last.release;
  const record = {
    ...instance,
    ...(problem === null ? { release, rejected: 0 } : { release: kept, rejected: release }),
    problem,
    ...(isUnconfirmed && { isUnconfirmed }),
  };
  const held = node?.lease;
  const isAlive = held !== undefined && alive.has(held);
  if (!isAlive || !isDeepStrictEqual(last, { ...record, timeMs: last?.timeMs })) {
    const lease = isAlive ? held : await kv.leases.grant(RECORD_TTL_MS);
    await kv.put(key, toRecord({ ...record, timeMs: Date.now() }), { lease });
  }
}

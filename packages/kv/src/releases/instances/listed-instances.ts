import type { KvClient } from "../../client/kv-client.ts";
import { listEntries } from "../../client/list-entries.ts";
import type { KvNode } from "../../command/node-record.ts";
import { KvError } from "../../errors.ts";
import { UNASSIGNED } from "../records/assignment.ts";
import { resolveRelease, type Assignment } from "../records/canary-rule.ts";
import type { ReleaseKeys } from "../records/release-keys.ts";
import {
  orDamage,
  readChange,
  readInstance,
  type InstanceReport,
} from "../records/release-records.ts";
import type { RunningInstance } from "../records/release-state.ts";

/** The record of an instance. */
export interface ListedInstance {
  readonly node: KvNode;
  readonly instance: RunningInstance | KvError;
}

/** Reads all instance records, and compares them with the assignment in `current`. */
export async function listInstances(
  kv: KvClient,
  keys: ReleaseKeys,
  current: KvNode | null,
): Promise<ListedInstance[]> {
  const assignment: Assignment = current === null ? UNASSIGNED : readChange(keys.current, current);
  const listed: ListedInstance[] = [];
  const entries = listEntries((startAfter) => kv.list(keys.instances, { startAfter }));
  for await (const { key, node } of entries) {
    const report = orDamage(() => readInstance(key, node));
    if (report instanceof KvError) {
      listed.push({ node, instance: report });
    } else {
      const due = resolveRelease(keys.namespace, assignment, report);
      const isRecent = node.modRevision > (current?.modRevision ?? 0);
      listed.push({
        node,
        instance: { ...report, due, status: statusOf(report, due, isRecent) },
      });
    }
  }
  return listed;
}

/** Whether a rolling release can wait for the instance. */
export function isFollowing({ isUnconfirmed }: RunningInstance): boolean {
  return isUnconfirmed !== true;
}

/** Returns the instances that a rolling release can wait for. */
export function followersOf(instances: readonly (RunningInstance | KvError)[]): RunningInstance[] {
  return instances.flatMap((each) => (each instanceof KvError || !isFollowing(each) ? [] : each));
}

/** `isRecent`: the record was written after the assignment. It decides for a record that does not name the rejected release. */
function statusOf(
  { release, problem, rejected }: InstanceReport,
  due: number,
  isRecent: boolean,
): RunningInstance["status"] {
  const isRejected =
    rejected === undefined ? release !== due && isRecent : rejected === due && due !== 0;
  const progress = release === due ? "current" : "pending";
  return problem !== null && isRejected ? "rejected" : progress;
}

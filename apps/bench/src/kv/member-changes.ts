import { RaftAdmin, type Member } from "@dt/raft";
import { type Cluster, type ClusterNode } from "@dt/server";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { KvTarget } from "../kv-target.ts";
import type { Scalar } from "../harness/report.ts";
import { pause } from "../harness/wait.ts";

export interface MemberChangeOptions {
  /** The number of leadership transfers. */
  readonly transfers: number;
  /** Replaces every member with a new node, one at a time. */
  readonly replaceMembers: boolean;
}

/** The pause between changes, so that their effects do not overlap. */
const PAUSE_MS = 250;
const STOP_TIMEOUT_MS = 20_000;

/** Transfers leadership and replaces the members of a started cluster. Resolves with the counts and durations. */
export async function changeMembers(
  target: KvTarget,
  { transfers, replaceMembers }: MemberChangeOptions,
): Promise<Record<string, Scalar>> {
  const { cluster } = target;
  const admin = new RaftAdmin(target.raft, CONFIG_GROUP_ID);
  const startMs = performance.now();
  for (let i = 0; i < transfers; i++) {
    const { leaderId, configuration } = await admin.status();
    const voters = configuration?.voters ?? [];
    const next = voters[(voters.indexOf(leaderId) + 1) % voters.length] ?? 0;
    await admin.transferLeadership(next);
    await pause(PAUSE_MS);
  }
  const transferMs = performance.now() - startMs;
  const replaced = replaceMembers && cluster !== null ? await replaceAll(cluster, admin) : 0;
  return {
    transfers,
    transferMs: Math.round(transferMs),
    replacedMembers: replaced,
    replaceMs: Math.round(performance.now() - startMs - transferMs),
  };
}

async function replaceAll(cluster: Cluster, admin: RaftAdmin): Promise<number> {
  const old = [...cluster.nodes];
  const voters: ClusterNode[] = [...old];
  for (const leaving of old) {
    const fresh = await cluster.startJoining();
    voters.splice(voters.indexOf(leaving), 1, fresh);
    await admin.changeMembers({ voters: voters.map(toMember), observers: [] });
    await leaving.stop(STOP_TIMEOUT_MS);
    await pause(PAUSE_MS);
  }
  return old.length;
}

function toMember({ nodeId, host, port }: ClusterNode): Member {
  return { nodeId, host, port };
}

import { CONFIG_GROUP_ID, type ListedGroup } from "@dt/cluster";
import {
  COORDINATOR_KIND,
  FLAT_KIND,
  PARTITION_KIND,
  toleranceOf,
  wantedGroups,
} from "@dt/cluster/internal";
import { nameGroups } from "./admin.ts";

/** Groups of one kind, or a port, that tolerate fewer node failures than the size of the cluster suggests. */
export type WeakPart = { readonly toleratedFailures: number } & (
  | { readonly kind: string; readonly groups: readonly number[] }
  | { readonly port: string; readonly nodes: readonly number[] }
);

/** The cluster as it is meant to be, with all nodes up. */
export interface ClusterLayout {
  /** The ports that each node serves besides the native one. Null if they are unknown. */
  readonly nodes: ReadonlyMap<number, readonly string[] | null>;
  /** The voters of the config group. */
  readonly voters: readonly number[];
  readonly groups: readonly ListedGroup[];
}

const USES: ReadonlyMap<string, string> = new Map([
  ["config", "the config group, which every port needs"],
  [PARTITION_KIND, "topic partitions"],
  [COORDINATOR_KIND, "consumer group coordinators"],
  [FLAT_KIND, "flat stores, such as that of the etcd port"],
]);

export function weakPartsOf({ nodes, voters, groups }: ClusterLayout): WeakPart[] {
  const ids = [...nodes.keys()];
  const wanted = wantedGroups(groups).map(({ groupId, entry }) => ({
    groupId,
    kind: entry.kind,
    voters: entry.members,
    hasWitness: entry.witness !== undefined,
  }));
  const all = [{ groupId: CONFIG_GROUP_ID, kind: "config", voters, hasWitness: false }, ...wanted];
  const tolerated = toleranceOf(all, new Set(ids));
  const parts = new Map<string, { kind: string; groups: number[]; toleratedFailures: number }>();
  for (const { groupId, kind } of all) {
    const toleratedFailures = Math.max(0, tolerated.get(groupId) ?? 0);
    const key = `${kind} ${toleratedFailures}`;
    const part = parts.get(key) ?? { kind, groups: [], toleratedFailures };
    parts.set(key, part);
    part.groups.push(groupId);
  }
  const ports = [...new Set([...nodes.values()].flatMap((served) => served ?? []))].map((port) => {
    // A node whose ports are unknown may serve it too.
    const serving = ids.filter((id) => nodes.get(id)?.includes(port) !== false);
    return { port, nodes: serving, toleratedFailures: serving.length - 1 };
  });
  return [...parts.values(), ...ports].filter(
    ({ toleratedFailures }) => toleratedFailures < suggestedBy(ids.length),
  );
}

export function formatWeakParts(parts: readonly WeakPart[], nodeCount: number): string {
  const suggested = suggestedBy(nodeCount);
  const lines = parts.map((part) => {
    const tolerates = `  ${failures(part.toleratedFailures)}`;
    if ("port" in part) {
      return `${tolerates}: the ${part.port} port, which is only on node ${part.nodes.join(", ")}\n`;
    }
    const remedy =
      part.kind === "config"
        ? "dt cluster add promotes an observer"
        : `dt cluster set-replicas ${2 * suggested + 1} --group IDS`;
    return `${tolerates}: ${nameGroups(part.groups)} (${USES.get(part.kind) ?? part.kind}); for more: ${remedy}\n`;
  });
  return lines.length === 0
    ? ""
    : `${nodeCount} nodes can tolerate ${failures(suggested)}, but these parts tolerate only:\n${lines.join("")}`;
}

/** The failures that leave a majority of the nodes. */
function suggestedBy(nodeCount: number): number {
  return Math.floor((nodeCount - 1) / 2);
}

function failures(count: number): string {
  return `${count} ${count === 1 ? "failure" : "failures"}`;
}

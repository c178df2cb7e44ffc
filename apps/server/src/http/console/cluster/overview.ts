import type { Cluster, GroupRow, NodeRow, Overview, SomeGroups } from "@dt/console/answers";

const MOST_NAMED = 5;
const MOST_SHOWN = 20;
/** A replica that lags by this many entries needs a while to catch up. */
const FAR_BEHIND = 10_000;

/** Builds the overview. Its size does not depend on the number of groups. */
export function overviewOf(
  names: Pick<Cluster, "clusterId" | "nodeId">,
  nodes: readonly NodeRow[],
  groups: readonly GroupRow[],
): Omit<Overview, "domains" | "warnings" | "failedRollouts"> {
  const isWhole = nodes.length > 1 && nodes.every(({ reason }) => reason === "");
  const needy = groups.filter(
    ({ spare, outlook, problems }) =>
      spare < 0 ||
      outlook.advice !== "" ||
      problems.length > 0 ||
      // While a node is down, this holds for all its groups, and it is the node that needs attention.
      (isWhole && (spare === 0 || outlook.lag >= FAR_BEHIND)),
  );
  return {
    ...names,
    nodes,
    groupCount: groups.length,
    stopped: nameSome(idsOf(groups.filter(({ spare }) => spare < 0))),
    fragile: nameSome(idsOf(groups.filter(({ spare }) => spare === 0))),
    underReplicated: nameSome(idsOf(groups.filter((each) => each.replicas < each.wantedReplicas))),
    lag: groups.reduce((most, { outlook }) => Math.max(most, outlook.lag), 0),
    needy: needy
      .toSorted((a, b) => a.spare - b.spare || a.groupId - b.groupId)
      .slice(0, MOST_SHOWN),
  };
}

function idsOf(groups: readonly GroupRow[]): number[] {
  return groups.map(({ groupId }) => groupId);
}

export function nameSome(ids: readonly number[]): SomeGroups {
  return { count: ids.length, first: ids.slice(0, MOST_NAMED) };
}

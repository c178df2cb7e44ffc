import type { PartitionSummary } from "../command/describe.ts";
import { partitionName, type PartitionName } from "./assign.ts";
import type { GroupPosition } from "./consumer-group.ts";
import { subscriptionsOf, type Subscribers } from "./subscription.ts";
import { topicsNamed, type TopicLookup } from "./topic-names.ts";

/**
 * Returns the partitions that count toward a group's lag, with their committed offsets. The offset is null if the members
 * subscribe to the partition and have committed nothing.
 */
export function offsetsOf(
  group: Subscribers & { readonly positions: Iterable<readonly [PartitionName, GroupPosition]> },
  topics: TopicLookup,
): Map<PartitionName, number | null> {
  const offsets = new Map<PartitionName, number | null>();
  for (const { name, groupIds } of topicsNamed(subscriptionsOf(group), topics)) {
    groupIds.forEach((_, at) => offsets.set(partitionName(name, at), null));
  }
  for (const [name, { offset }] of group.positions) {
    offsets.set(name, offset);
  }
  return offsets;
}

/** The messages that a partition still has from a committed offset on. Without an offset, all of them count. */
export function lagOf(
  offset: number | null,
  { startOffset, nextOffset }: Pick<PartitionSummary, "startOffset" | "nextOffset">,
): number {
  return Math.max(0, nextOffset - Math.max(offset ?? 0, startOffset));
}

import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { GroupRow } from "../status/cluster-status.ts";
import type { PlacedGroup } from "./placement.ts";

/** The input of a placement strategy. A strategy may not change the voters of the config group. */
export function toPlaced(groups: readonly GroupRow[]): PlacedGroup[] {
  return groups
    .filter(({ state }) => state !== "removed")
    .map(({ groupId, state, members, leaderId, leaderZones }) => ({
      groupId,
      members,
      leaderId,
      ...(leaderZones && { leaderZones }),
      // `planWidening` adds missing replicas, because that may also change the witness.
      size: members.length,
      isFixed: groupId === CONFIG_GROUP_ID || state === "unknown",
    }));
}

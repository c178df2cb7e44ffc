import { CALLERS } from "../client/connect.ts";
import { MethodError, SHARD } from "../errors.ts";

/** Rejects the group of a later shard, from which shard numbers would count wrongly. */
export function checkFirstGroup(service: string, groupId: number, firstId: number = groupId): void {
  if (firstId !== groupId) {
    throw new MethodError(
      SHARD,
      `${service} has the groupId ${firstId}, not ${groupId}, which is its shard ${groupId - firstId}`,
    );
  }
}

/** The group of shard 0, as the server of a client reports it. */
export function firstGroupOf(client: object): number | undefined {
  return CALLERS.get(client)?.firstGroupId;
}

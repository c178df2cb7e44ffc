import { createHash, randomUUID } from "node:crypto";

const STATIC_ID = /^static-[0-9a-f]{24}-/u;

interface Member {
  readonly memberId: string;
  readonly instanceId: string;
  readonly replacedId?: string | undefined;
}

/**
 * Creates the id of a static member. All ids for one instance id share a prefix, so a group recognizes every earlier
 * holder of the instance id without storing their ids.
 */
export function staticMemberId(instanceId: string): string {
  const digest = createHash("sha256").update(instanceId).digest("hex");
  return `static-${digest.slice(0, 24)}-${randomUUID()}`;
}

/** Whether one of `members` holds the instance id of `id`, which is not a member itself. */
export function isReplaced(id: string, members: readonly Member[]): boolean {
  const prefix = STATIC_ID.exec(id)?.[0];
  return members.some(
    ({ memberId, instanceId, replacedId }) =>
      // The ids of earlier versions have no prefix.
      replacedId === id ||
      (prefix !== undefined && instanceId !== "" && memberId.startsWith(prefix)),
  );
}

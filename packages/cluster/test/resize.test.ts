import { ServiceError, Status } from "@dt/rpc";
import { expect, test, vi } from "vitest";
import { Site } from "./disaster.kit.ts";

const ADMIN_COMMAND = 31;
const TREE = { groupId: 2, kind: "tree", members: [1, 2, 3] };

test.for(["denied", "unauthenticated"] as const)(
  "a resize to two replicas succeeds if authorize rejects the query for the witness as %s",
  async (status) => {
    const authorize = (_identity: unknown, command: number, groupId: number) => {
      if (command === ADMIN_COMMAND && groupId === TREE.groupId) {
        throw new ServiceError(Status[status], "APP_FORBIDDEN", "not permitted");
      }
      return true;
    };
    const security = {
      serverOptions: { authorize },
      clientOptions: {},
      isMember: undefined,
      isAdmin: () => true,
      hasAllPermissions: () => true,
    };
    const admin = (await Site.start(3, { security })).admin();
    await admin.groups.add(TREE);
    const { groups } = await admin.setReplicas([2], 2);
    expect(groups[1]).toMatchObject({ replicas: 2, hasWitness: true });
  },
);

test("a resize to two replicas ends if another resize removes its witness", async () => {
  const site = await Site.start(3);
  const admin = site.admin();
  await admin.groups.add(TREE);
  const setWitness = admin.groups.setWitness.bind(admin.groups);
  vi.spyOn(admin.groups, "setWitness").mockImplementationOnce(async (...args) => {
    const listed = await setWitness(...args);
    await site.admin().setReplicas([2], 3);
    await expect
      .poll(() => site.group(1, 2)?.configuration.voters.toSorted((a, b) => a - b))
      .toEqual([1, 2, 3]);
    return listed;
  });
  const { groups } = await admin.setReplicas([2], 2);
  expect(groups[1]).toMatchObject({ replicas: 3, hasWitness: false });
});

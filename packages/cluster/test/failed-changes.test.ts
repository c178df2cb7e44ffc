import { expect, test } from "vitest";
import { ClusterAdmin, type GroupKind } from "../src/index.ts";
import { Site } from "./disaster.kit.ts";
import { newMembers } from "./own-kinds.kit.ts";

test("the addition of a node that does not respond is undone, and its id stays usable", async () => {
  const site = await Site.start(1);
  const [address] = await newMembers(1);
  const added = { ...address!, nodeId: 2 };
  await expect.poll(() => site.group(1, 1)?.status().level).toBeGreaterThanOrEqual(6);
  const hasty = new ClusterAdmin(site.client(), { timeoutMs: 1500 });
  for (const change of [() => hasty.addNode(added), () => hasty.replaceNode(1, added)]) {
    await expect(change()).rejects.toThrow("DT_RAFT_MEMBERS_BEHIND");
    expect((await site.admin().status()).nodes).toMatchObject([{ nodeId: 1 }]);
  }
  site.options = { members: [], listen: added };
  await site.start(2);
  await site.admin().addNode(added);
  expect(site.group(1, 1)?.configuration.voters).toEqual([1, 2]);
});

const broken: GroupKind = () => {
  throw new Error("a bug in the factory");
};

test("a change of a group whose kind throws names that error", async () => {
  const site = await Site.start(2, { kinds: { broken }, logger: null });
  const { groupId } = await site.admin().groups.add({ kind: "broken", members: [1] });
  const hasty = new ClusterAdmin(site.client(), { timeoutMs: 1000 });
  await expect(hasty.groups.change(groupId, { members: [2] })).rejects.toThrow(
    /node 1: .*a bug in the factory/u,
  );
});

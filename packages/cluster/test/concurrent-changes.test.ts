import { expect, test } from "vitest";
import { Site } from "./disaster.kit.ts";
import { newMembers } from "./own-kinds.kit.ts";

test("a node is added although other membership changes start between its steps", async () => {
  const members = await newMembers(4);
  const site = new Site(members.slice(0, 1));
  await site.start(1);
  await expect.poll(() => site.group(1, 1)?.status().level).toBeGreaterThanOrEqual(6);
  const added = members.slice(1);
  for (const member of added) {
    site.options = { members: [], listen: member };
    await site.start(member.nodeId);
  }
  await Promise.all(added.map((member) => site.admin().addNode(member)));
  expect(site.group(1, 1)?.configuration.voters.toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4]);
});

import { expect, test } from "vitest";
import { SILENT_LOGGER } from "../../src/node/logger.ts";
import { GroupCluster } from "./group-cluster.ts";

test("a rejection includes the leader's current address after the leader has moved", async () => {
  const cluster = new GroupCluster(3);
  await cluster.start();
  const { id, group } = await cluster.leader();
  const voters = group.configuration.members.map((member) =>
    member.nodeId === id ? { ...member, host: "moved" } : member,
  );
  const change = group.changeMembers({ voters, observers: [] });
  const follower = cluster.node((id % 3) + 1).group!;
  await cluster.run(1000);
  await change;
  expect(follower.leader()).toMatchObject({ nodeId: id, host: "moved" });
  const write = cluster.propose(follower, "item");
  expect(write.error?.fault).toMatchObject({
    code: "DT_RAFT_NOT_LEADER",
    leader: { host: "moved" },
  });
});

test("the loss of a leader is logged once, however often a node campaigns", async () => {
  const cluster = new GroupCluster(3);
  const seen: object[] = [];
  cluster.logger = {
    ...SILENT_LOGGER,
    info: (facts, message) => void (message === "role changed" && seen.push(facts)),
  };
  await cluster.start();
  const { id } = await cluster.leader();
  await cluster.run(1000);
  expect(seen.map((facts) => "leaderId" in facts && facts.leaderId)).toEqual([id, id, id]);
  seen.length = 0;
  const last = (id % 3) + 1;
  await cluster.stop(id);
  await cluster.stop(6 - id - last);
  await cluster.run(60_000);
  expect(seen).toMatchObject([{ nodeId: last, leaderId: 0 }]);
});

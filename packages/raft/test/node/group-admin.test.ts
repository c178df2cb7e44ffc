import { expect, test } from "vitest";
import type { RaftError } from "../../src/errors.ts";
import { GroupCluster } from "./group-cluster.ts";

const NOWHERE = [8, 9].map((nodeId) => ({ nodeId, host: `host${nodeId}`, port: 7000 + nodeId }));

test("a change that another caller aborts fails and reports the members", async () => {
  const cluster = new GroupCluster(1);
  await cluster.start();
  const { group } = await cluster.leader();
  const own = group.configuration.members;
  let outcome: RaftError | string = "";
  group.changeMembers({ voters: [...own, ...NOWHERE], observers: [] }, { force: true }).then(
    () => (outcome = "done"),
    (error: RaftError) => (outcome = error),
  );
  await cluster.runUntil(
    "the joint configuration",
    () => group.configuration.nextVoters.length > 0,
  );
  const abort = group.changeConfiguration({
    action: "abort",
    prepareIndex: group.configuration.index,
  });
  await cluster.runUntil("an outcome", () => outcome !== "");
  await abort;
  expect(outcome).toMatchObject({ code: "DT_RAFT_OLD_MEMBERS" });
  expect(String(outcome)).toContain("the voters are 1");
});

test("a signal ends the wait for a node that never catches up, and another change can follow", async () => {
  const cluster = new GroupCluster(1);
  await cluster.start();
  const { group } = await cluster.leader();
  const own = group.configuration.members;
  const abort = new AbortController();
  const { signal } = abort;
  let outcome: RaftError | null = null;
  group
    .changeMembers({ voters: [...own, ...NOWHERE], observers: [] }, { signal, timeoutMs: 1e9 })
    .catch((error: RaftError) => (outcome = error));
  await cluster.runUntil("observers", () => group.configuration.observers.length > 0);
  abort.abort();
  await cluster.runUntil("the end", () => outcome !== null);
  expect(outcome).toMatchObject({ code: "DT_RAFT_MEMBERS_BEHIND" });
  let isDone = false;
  void group.changeMembers({ voters: own, observers: [] }).then(() => (isDone = true));
  await cluster.runUntil("the former members", () => isDone);
  expect(group.configuration).toMatchObject({ voters: [1], observers: [] });
});

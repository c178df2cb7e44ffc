import { join } from "node:path";
import { ClusterAdmin, startNode } from "@dt/cluster";
import { addAbandoned, askNodes } from "@dt/cluster/internal";
import { addBroker } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { STEADY, TIMEOUT_MS } from "@dt/test-kit";
import { mkdirSync } from "node:fs";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { weakPartsOf } from "../src/cluster/weak-parts.ts";
import { dt as run } from "./run-dt.kit.ts";

test("the status of five nodes names the groups and ports that tolerate fewer than two failures", async () => {
  const directory = scratchDirectory();
  const members = (await freePorts(5)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  mkdirSync(join(directory, "1"));
  await addAbandoned(join(directory, "1"), [9]);
  for (const { nodeId } of members) {
    const node = await startNode({
      clusterId: "five",
      nodeId,
      members,
      dataDir: join(directory, String(nodeId)),
      group: STEADY,
      ports: nodeId > 3 ? ["etcd", "kafka"] : ["etcd"],
      setup: addBroker,
    });
    onTestFinished(() => node.close());
  }
  await using raft = new RaftClient({ endpoints: members });
  const env = { DT_ENDPOINTS: `127.0.0.1:${members[0]?.port}` };
  const dt = (...argv: string[]) => run([...argv, "--timeout", String(TIMEOUT_MS)], { env });
  expect(await dt("mq", "topic", "create", "orders", "--replicas", "5")).toMatchObject({ code: 0 });
  const admin = new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const coordinators = async () =>
    (await admin.status()).groups.filter(({ kind }) => kind === "consumers");
  const counts = async () =>
    (await coordinators()).map(
      ({ replicas, wantedReplicas }) => `${replicas} of ${wantedReplicas}`,
    );
  // The coordinators follow the voters of the config group, until an operator chooses a count.
  expect(await counts()).toEqual(["5 of 5", "5 of 5", "5 of 5"]);
  const ids = (await coordinators()).map(({ groupId }) => groupId);
  await admin.setReplicas(ids, 3);
  expect(await counts()).toEqual(["3 of 3", "3 of 3", "3 of 3"]);
  const { stdout } = await dt("cluster", "status");
  expect(stdout.split("\n").slice(2)).toEqual([
    "5 nodes can tolerate 2 failures, but these parts tolerate only:",
    expect.stringMatching(
      /^ {2}1 failure: groups .* \(consumer group coordinators\); .* set-replicas 5 /u,
    ),
    "  1 failure: the kafka port, which is only on node 4, 5",
    "",
  ]);
  const { weakParts } = JSON.parse((await dt("cluster", "status", "-o", "json")).stdout);
  await dt("cluster", "set-replicas", "5", "--group", weakParts[0].groups.join());
  expect((await dt("cluster", "status")).stdout).not.toContain("coordinators");

  const [first] = await askNodes(raft, members, TIMEOUT_MS);
  expect(first?.report?.abandoned).toEqual({ nodeIds: [9] });
});

test("observers add no fault tolerance to the config group", () => {
  const nodes = new Map([1, 2, 3, 4, 5].map((id) => [id, null]));
  expect(weakPartsOf({ nodes, voters: [1, 2, 3], groups: [] })).toEqual([
    { kind: "config", groups: [1], toleratedFailures: 1 },
  ]);
});

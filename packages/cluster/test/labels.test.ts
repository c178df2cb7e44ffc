import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { ClusterAdmin, startNode, type NodeLabels } from "../src/index.ts";
import { failureDomains } from "../src/status/fault-tolerance.ts";

const WAIT = { timeout: 60_000 };

test("labels outlast their node, follow its options, and show what a zone's loss stops", async () => {
  const members = (await freePorts(3)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const directory = scratchDirectory();
  const start = async (nodeId: number, labels: NodeLabels) => {
    const dataDir = `${directory}/${nodeId}`;
    const node = await startNode({ clusterId: "test", nodeId, members, dataDir, ...labels });
    onTestFinished(() => node.close());
    return node;
  };
  await expect(start(1, { zone: "a b" })).rejects.toThrow("zone: 1 to 253 letters");
  const [first, , third] = await Promise.all([
    start(1, { zone: "a", machine: "m" }),
    start(2, { zone: "a" }),
    start(3, { zone: "b", machine: "m" }),
  ]);
  await using client = new RaftClient({ endpoints: members, timeoutMs: WAIT.timeout });
  const admin = new ClusterAdmin(client, { timeoutMs: WAIT.timeout });
  await admin.groups.add({ kind: "tree", members: [2, 3], hasWitness: true });
  const domains = [
    // The pair keeps a replica, but loses its witness with the config group.
    { kind: "zone", name: "a", nodes: [1, 2], stopped: [1, 2] },
    { kind: "zone", name: "b", nodes: [3], stopped: [] },
    { kind: "machine", name: "a/m", nodes: [1], stopped: [] },
    { kind: "machine", name: "b/m", nodes: [3], stopped: [] },
  ];
  await expect.poll(() => first.failureDomains(), WAIT).toEqual(domains);
  await expect.poll(async () => failureDomains(await admin.status()), WAIT).toEqual(domains);

  await third.close();
  const status = await admin.status();
  expect(status.nodes[2]).toMatchObject({ zone: "b", machine: "m" });
  expect(failureDomains(status)[2]?.stopped).toContain(1);

  await start(3, {});
  await expect.poll(() => first.labelsOf(3), WAIT).toEqual({});
});

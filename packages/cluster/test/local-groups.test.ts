import { MemoryLog, RaftClient, type EntryCursor } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../src/index.ts";

const LOCAL_GROUP = 900;
const PING = 256;

function applyBatch(entries: EntryCursor, results: null[]): void {
  while (entries.next()) {
    results.push(null);
  }
}

/** Three nodes, and a client that has connected to the first one and made no call. */
async function startCluster() {
  const members = (await freePorts(3)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const directory = scratchDirectory();
  const start = async (member: (typeof members)[number]) => {
    const { nodeId } = member;
    const dataDir = `${directory}/${nodeId}`;
    const node = await startNode({ clusterId: "test", nodeId, members, dataDir });
    onTestFinished(() => node.close());
    const addLocalGroup = async () => {
      const parts = { log: new MemoryLog(), stateMachine: { applyBatch } };
      await node.raft.addGroup({ groupId: LOCAL_GROUP, members: [member], ...parts });
      node.raft.commands(LOCAL_GROUP).on(PING, (request) => request.replyBytes(Buffer.alloc(0)));
    };
    return { member, node, addLocalGroup };
  };
  const [first, second] = await Promise.all(members.map(start));
  if (first === undefined || second === undefined) {
    expect.unreachable();
  }
  const client = new RaftClient({ endpoints: [first.member], refreshMs: 600_000 });
  onTestFinished(() => client.close());
  await client.connectTo(first.member);
  // The response to the client's own query for the nodes precedes this one.
  await client.status(first.member);
  const ping = (groupId: number, timeoutMs?: number) =>
    client.call(
      PING,
      groupId,
      () => {},
      null,
      () => null,
      { idempotent: true, timeoutMs },
    );
  return { first, second, client, ping };
}

test("an idle client does not fail over to a group that a node has added for itself", async () => {
  const { first, second, client, ping } = await startCluster();
  await Promise.all([first.addLocalGroup(), second.addLocalGroup()]);
  await first.node.close();
  await expect(ping(LOCAL_GROUP, 3000)).rejects.toMatchObject({ code: "DT_RAFT_NO_LEADER" });
  expect(client.endpoints().map(({ port }) => port)).not.toContain(second.member.port);
});

test("after its endpoint has added a group for itself, a client uses other nodes only for their known groups", async () => {
  const { first, client, ping } = await startCluster();
  await first.addLocalGroup();
  // The search refreshes the nodes.
  await ping(LOCAL_GROUP, 60_000);
  await first.node.close();
  await expect(ping(LOCAL_GROUP + 1, 2000)).rejects.toMatchObject({ code: "DT_RAFT_NO_LEADER" });
  expect(client.endpoints()).toHaveLength(1);
});

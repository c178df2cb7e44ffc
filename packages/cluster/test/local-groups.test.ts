import { MemoryLog, RaftClient, type EntryCursor } from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../src/index.ts";

const LOCAL_GROUP = 900;
const PING = 256;

test("an idle client does not fail over to a group that a node has added for itself", async () => {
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
    return { member, node };
  };
  const [first, second] = await Promise.all(members.map(start));
  if (first === undefined || second === undefined) {
    expect.unreachable();
  }
  await using client = new RaftClient({ endpoints: [first.member] });
  await client.connectTo(first.member);
  // The response to the client's own query for the nodes precedes this one.
  await client.status(first.member);
  for (const { member, node } of [first, second]) {
    const applyBatch = (entries: EntryCursor, results: null[]): void => {
      while (entries.next()) {
        results.push(null);
      }
    };
    const parts = { log: new MemoryLog(), stateMachine: { applyBatch } };
    await node.raft.addGroup({ groupId: LOCAL_GROUP, members: [member], ...parts });
    node.raft.commands(LOCAL_GROUP).on(PING, (request) => request.replyBytes(Buffer.alloc(0)));
  }
  await first.node.close();
  const options = { idempotent: true, timeoutMs: 3000 };
  const call = client.call(
    PING,
    LOCAL_GROUP,
    () => {},
    null,
    () => null,
    options,
  );
  await expect(call).rejects.toMatchObject({ code: "DT_RAFT_NO_LEADER" });
  const ports = () => client.endpoints().map(({ port }) => port);
  expect(ports()).not.toContain(second.member.port);
});

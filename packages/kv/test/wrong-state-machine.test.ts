import { MemoryLog, RaftClient, RaftServer, type EntryCursor } from "@dt/raft";
import { CommandTable } from "@dt/rpc";
import { freePorts } from "@dt/raft/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { addKvCommands, KvClient, KvStateMachine, type GroupHandle } from "../src/index.ts";

async function startServer(): Promise<RaftServer> {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "kv-test", nodeId: 1, members });
  onTestFinished(() => server.close(0));
  return server;
}

const REJECTED = expect.objectContaining({ code: "DT_KV_OPTIONS" });

test("a state machine other than the group's is rejected, since reads would find nothing", async () => {
  const server = await startServer();
  const stateMachine = new KvStateMachine();
  const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
  const table = server.commands(1);
  expect(() => addKvCommands(table, group, new KvStateMachine())).toThrow(REJECTED);
  addKvCommands(table, group, stateMachine);
});

test("a state machine in two groups is rejected unless one has stopped", async () => {
  const server = await startServer();
  const stateMachine = new KvStateMachine();
  const first = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
  const second = await server.addGroup({ groupId: 2, stateMachine, log: new MemoryLog() });
  addKvCommands(server.commands(1), first, stateMachine);
  expect(() => addKvCommands(server.commands(2), second, stateMachine)).toThrow(REJECTED);
  await first.close();
  addKvCommands(server.commands(2), second, stateMachine);
});

test("a group can apply to the store through the application's state machine", async () => {
  const server = await startServer();
  const tree = new KvStateMachine();
  let count = 0;
  const counting = {
    applyBatch(entries: EntryCursor, results: never[]): void {
      tree.applyBatch(entries, results);
      count += results.length;
    },
  };
  const group = await server.addGroup({
    groupId: 1,
    stateMachine: counting,
    log: new MemoryLog(),
  });
  addKvCommands(server.commands(1), group, tree);
  await server.listen();
  const client = new RaftClient({ endpoints: server.members });
  onTestFinished(() => client.close());
  const kv = new KvClient(client, { groupId: 1 });
  await kv.put("a", "b");
  expect(await kv.get("a")).toMatchObject({ kind: "value" });
  expect(count).toBe(1);
});

test("a state machine can have several handles that do not expose their state machine", () => {
  const stateMachine = new KvStateMachine();
  const handle = (): GroupHandle => ({
    propose() {},
    read() {},
    canReadNow: () => true,
    freshness: () => ({ appliedIndex: 0, ageMs: 0 }),
  });
  addKvCommands(new CommandTable(), handle(), stateMachine);
  addKvCommands(new CommandTable(), handle(), stateMachine);
});

import { addService, jsonService, methodCommand, serverStream, unary } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { createGroupClient, createStateMachine, MemoryLog, RaftClient } from "../../src/index.ts";
import { startServers } from "./server.kit.ts";

test("a group's session calls and streams reach their own method of a shared command", async () => {
  const names = Array.from({ length: 5000 }, (_, index) => `S${index}`);
  const [first = "", second = ""] =
    [...Map.groupBy(names, (name) => methodCommand(name, "run")).values()].find(
      (twins) => twins.length > 1,
    ) ?? [];
  const Writes = jsonService(first, { run: unary<number, number>() });
  const Streams = jsonService(second, { run: serverStream<number, number>() });
  const { servers, members } = await startServers(1);
  const stateMachine = createStateMachine({
    state: { sum: 0 },
    apply: (state, amount: number) => (state.sum += amount),
  });
  await servers[0]!.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
  addService(servers[0]!.commands(1), Writes, { run: (amount) => stateMachine.write(amount) });
  addService(servers[0]!.commands(1), Streams, {
    async *run(value) {
      yield -value;
    },
  });
  const client = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => client.close());
  expect(await createGroupClient(Writes, client, { groupId: 1, session: true }).run(2)).toBe(2);
  const streamed: number[] = [];
  for (const stream of [
    createGroupClient(Streams, client, { groupId: 1 }).run(3),
    client.stream({ service: Streams, method: "run" }, 1, () => 4),
  ]) {
    for await (const value of stream) {
      streamed.push(value);
    }
  }
  expect(streamed).toEqual([-3, -4]);
});

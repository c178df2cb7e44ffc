import { until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  failRequest,
  MemoryLog,
  RaftClient,
  type RaftServer,
  type Member,
  type ServedGroup,
} from "../../src/index.ts";
import { startServers, Sum } from "./server.kit.ts";

const ADD = 256;

const addCommands: Required<ServedGroup<number>>["commands"] = (commands, group) => {
  commands.on(ADD, (request, body, start, end) =>
    group.propose(0, body, start, end, {
      succeed: (value) => request.reply((writer) => writer.u32(value), null),
      fail: (error) => failRequest(request, error),
    }),
  );
};

async function add(endpoints: readonly Member[], groupId: number, amount: number) {
  const client = new RaftClient({ endpoints });
  onTestFinished(() => client.close());
  return client.call(
    ADD,
    groupId,
    (writer, value: number) => writer.u32(value),
    amount,
    (body, at) => body.readUInt32BE(at),
  );
}

describe("a group", () => {
  test("has its own members and serves its commands from the first request", async () => {
    const { members, servers } = await startServers(3, []);
    const [first, second, third] = servers as [RaftServer, RaftServer, RaftServer];
    const join = (server: RaftServer, groupId: number) =>
      server.addGroup({
        groupId,
        members: members.slice(groupId - 1, groupId + 1),
        commands: addCommands,
        stateMachine: new Sum(),
        log: new MemoryLog(),
      });
    const groups = [await join(first, 1), await join(second, 1)];
    groups.push(await join(second, 2), await join(third, 2));
    expect(await add(members, 1, 10)).toBe(10);
    expect(await add(members, 2, 20)).toBe(20);
    const voters = groups.map((group) => group.configuration.voters);
    expect(voters).toEqual([1, 1, 2, 2].map((id) => [id, id + 1]));
  });

  test("waits to be added if it starts without members", async () => {
    const { members, servers } = await startServers(2);
    const [first, second] = servers as [RaftServer, RaftServer];
    const parts = () => ({ groupId: 1, stateMachine: new Sum(), log: new MemoryLog() });
    let isLeading = false;
    const group = await first.addGroup({
      ...parts(),
      members: members.slice(0, 1),
      onLeading: (term) => (isLeading = term !== null),
    });
    const added = await second.addGroup({ ...parts(), members: [] });
    await until(() => isLeading);
    expect(added.configuration.voters).toEqual([]);
    await group.changeMembers({ voters: members, observers: [] });
    await until(() => added.configuration.voters.length === 2);
  });

  test("is rejected with invalid members before anything is opened", async () => {
    const { members, servers } = await startServers(2);
    const adding = servers[0]?.addGroup({
      groupId: 0,
      members: members.slice(1),
      stateMachine: new Sum(),
      log: new MemoryLog(),
    });
    await expect(adding).rejects.toMatchObject({
      code: "DT_RAFT_OPTIONS",
      fault: { problems: [expect.stringMatching(/^nodeId: 1/), expect.stringMatching(/^groupId/)] },
    });
  });

  test("keeps commands that were added before it, even after a log repair", async () => {
    const { members, servers } = await startServers(1);
    const [server] = servers as [RaftServer];
    server
      .commands(1)
      .on(ADD, (request) => request.reply((writer, one: number) => writer.u32(one), 1));
    const repair = { isStandIn: true, onMessage: () => {}, onUnreachable: () => {} };
    server.transport.register(1, repair);
    server.transport.unregister(1);
    await server.addGroup({ groupId: 1, stateMachine: new Sum(), log: new MemoryLog() });
    expect(await add(members, 1, 5)).toBe(1);
  });

  test("whose commands cannot be added is closed and frees its id", async () => {
    const { members, servers } = await startServers(1);
    const served = () => ({ groupId: 1, stateMachine: new Sum(), log: new MemoryLog() });
    const adding = servers[0]?.addGroup({
      ...served(),
      commands: (commands, group) => {
        addCommands(commands, group);
        addCommands(commands, group);
      },
    });
    await expect(adding).rejects.toThrow("already has a handler");
    await servers[0]?.addGroup({ ...served(), commands: addCommands });
    expect(await add(members, 1, 5)).toBe(5);
  });
});

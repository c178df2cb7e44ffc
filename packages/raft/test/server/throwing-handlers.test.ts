import { expect, test } from "vitest";
import {
  MemoryLog,
  RaftClient,
  RaftServer,
  type Proposal,
  type RaftGroup,
  type ReadWaiter,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import { Counter, decodeNumber, encodeNothing } from "../client/counting-nodes.kit.ts";

const GOOD = 256;
const BAD = 257;

function broken(): never {
  throw new Error("a handler with a bug");
}

async function brokenLater(): Promise<never> {
  await Promise.resolve();
  return broken();
}

const write = (group: RaftGroup<number>, succeed: Proposal<number>["succeed"]): void =>
  group.propose(0, Buffer.alloc(0), 0, 0, { succeed, fail: broken });
const read = (group: RaftGroup<number>, ready: ReadWaiter["ready"]): void =>
  group.read({ ready, fail: broken });

test.each<[string, (group: RaftGroup<number>) => void]>([
  ["throws at the result of its write", (group) => write(group, broken)],
  ["rejects at the result of its write", (group) => write(group, brokenLater as () => void)],
  ["throws at its read", (group) => read(group, broken)],
  ["rejects at its read", (group) => read(group, brokenLater as () => void)],
])("a handler that %s fails only its own request and is logged", async (_, handle) => {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const logged: object[] = [];
  const giveUp = new AbortController();
  const ignore = (): void => {};
  const error = (facts: object): void => {
    logged.push(facts);
    giveUp.abort();
  };
  const logger = { debug: ignore, info: ignore, warn: ignore, error };
  await using server = new RaftServer({ clusterId: "test", nodeId: 1, members }, { logger });
  const log = new MemoryLog();
  const group = await server.addGroup({ groupId: 1, stateMachine: new Counter(), log });
  server.commands(1).on(BAD, () => handle(group));
  server
    .commands(1)
    .on(GOOD, (request) =>
      write(group, (count) => request.reply((writer, value: number) => writer.u32(value), count)),
    );
  await server.listen();
  await using client = new RaftClient({ endpoints: members, timeoutMs: 60_000 });
  const call = (command: number, signal?: AbortSignal): Promise<number> =>
    client.call(command, 1, encodeNothing, null, decodeNumber, { signal });
  const before = await call(GOOD);
  await expect(call(BAD, giveUp.signal)).rejects.toThrow("DT_RAFT_CANCELLED");
  expect(logged).toMatchObject([{ groupId: 1, err: new Error("a handler with a bug") }]);
  expect(await call(GOOD)).toBeGreaterThan(before);
  expect(group.stopped).toBeNull();
});

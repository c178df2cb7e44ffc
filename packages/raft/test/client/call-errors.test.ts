import assert from "node:assert/strict";
import { RpcError, Status } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { MemoryLog, RaftAdmin, RaftClient, RaftServer, type Responder } from "../../src/index.ts";
import { SILENT_LOGGER } from "../../src/node/logger.ts";
import { freePorts } from "../../testing/free-ports.ts";
import {
  clientOf,
  Counter,
  decodeNumber,
  encodeNothing,
  leaderOf,
  STALL,
  startNodes,
  WRITE,
} from "./counting-nodes.kit.ts";

const NO_SPACE = 300;

async function fixture() {
  const nodes = await startNodes(1);
  const [node] = nodes;
  node?.server
    .commands(1)
    .on(NO_SPACE, (request) =>
      request.fail(Status.denied, "DT_RAFT_NO_SPACE", "DT_RAFT_NO_SPACE: the disk is full"),
    );
  return { nodes, client: clientOf(nodes) };
}

describe("the error of a call", () => {
  test("has the documented code and the details of the response", async () => {
    const { client } = await fixture();
    const call = client.call(NO_SPACE, 1, encodeNothing, null, decodeNumber);
    const error: unknown = await call.catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(RpcError);
    expect(error).toMatchObject({
      code: "DT_RAFT_NO_SPACE",
      remoteCode: "DT_RAFT_NO_SPACE",
      message: "DT_RAFT_NO_SPACE: the disk is full",
      mayHaveExecuted: false,
    });
  });

  test("includes the call site and the call's description", async () => {
    const { client } = await fixture();
    async function callerOfTheClient(): Promise<void> {
      await client.call(NO_SPACE, 1, encodeNothing, "x", decodeNumber, {
        describe: (argument) => `write ${String(argument)}`,
      });
    }
    const error = await callerOfTheClient().catch((reason: Error) => reason);
    expect(error?.message).toBe("DT_RAFT_NO_SPACE: the disk is full (write x)");
    expect(error?.stack).toMatch(/at (async )?callerOfTheClient .*call-errors\.test/);
  });

  test("reports immediately that a group does not exist", async () => {
    const { client } = await fixture();
    const call = client.call(WRITE, 7, encodeNothing, null, decodeNumber, { timeoutMs: 60_000 });
    await expect(call).rejects.toMatchObject({
      code: "DT_RAFT_GROUP_NOT_FOUND",
      fault: { groupId: 7 },
      mayHaveExecuted: false,
    });
  });
});

test("onResponse receives the node that responded", async () => {
  const { client } = await fixture();
  const nodeIds: number[] = [];
  const options = { onResponse: ({ nodeId }: Responder) => void nodeIds.push(nodeId) };
  await client.call(WRITE, 1, encodeNothing, null, decodeNumber, options);
  expect(nodeIds).toEqual([1]);
});

test.each([false, true])(
  "a handler that throws is reported and logged; session: %s",
  async (session) => {
    const [port = 0] = await freePorts(1);
    const members = [{ nodeId: 1, host: "127.0.0.1", port }];
    const logged: object[] = [];
    const logger = { ...SILENT_LOGGER, error: (facts: object) => void logged.push(facts) };
    await using server = new RaftServer({ clusterId: "test", nodeId: 1, members }, { logger });
    const stateMachine = Object.assign(new Counter(), {
      encodeResult: () => Buffer.alloc(0),
      decodeResult: () => 0,
    });
    await server.addGroup({ groupId: 1, log: new MemoryLog(), stateMachine });
    const err = new Error("a bug");
    server.commands(1).on(WRITE, () => {
      throw err;
    });
    await server.listen();
    await using client = new RaftClient({ endpoints: members });
    const call = client.call(WRITE, 1, encodeNothing, null, decodeNumber, { session });
    await expect(call).rejects.toMatchObject({
      mayHaveExecuted: true,
      fault: {
        code: "DT_RAFT_OUTCOME_UNKNOWN",
        command: WRITE,
        remoteCode: "DT_RPC_HANDLER_FAILED",
      },
      message: expect.stringContaining(`the handler of command ${WRITE} threw an error`),
    });
    expect(logged).toMatchObject([{ err }]);
  },
);

test("a leadership transfer to the leader succeeds", async () => {
  const { client } = await fixture();
  expect(await new RaftAdmin(client, 1).transferLeadership(1)).toBe(1);
});

test("does not report a group that is still opening as missing", async () => {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  await using server = new RaftServer({ clusterId: "test", nodeId: 1, members });
  const log = new MemoryLog();
  const openLog = log.open.bind(log);
  let open = (): void => {};
  const isOpened = new Promise<void>((resolve) => {
    open = resolve;
  });
  log.open = () => isOpened.then(openLog);
  const adding = server.addGroup({ groupId: 1, log, stateMachine: new Counter() });
  await server.listen();
  await using client = new RaftClient({ endpoints: members });
  const call = client.call(WRITE, 1, encodeNothing, null, decodeNumber, { timeoutMs: 900 });
  await assert.rejects(call, { code: "DT_RAFT_NO_LEADER" });
  open();
  await adding;
});

describe("a signal", () => {
  test("cancels a call in flight, which may have been executed", async () => {
    const { nodes, client } = await fixture();
    const leader = await leaderOf(nodes);
    const abort = new AbortController();
    const { signal } = abort;
    const call = client.call(STALL, 1, encodeNothing, null, decodeNumber, { signal });
    const ended = assert.rejects(call, {
      code: "DT_RAFT_CANCELLED",
      mayHaveExecuted: true,
      cause: "enough",
    });
    await until(() => leader.stalled.length === 1);
    abort.abort("enough");
    await ended;
  });

  test.each([false, true])(
    "cancels a call that waits for a leader; session: %s",
    async (session) => {
      const nodes = await startNodes(1);
      const client = clientOf(nodes);
      await nodes[0]?.server.close(0);
      const abort = new AbortController();
      const { signal } = abort;
      const call = client.call(WRITE, 1, encodeNothing, null, decodeNumber, { signal, session });
      const unsent = { code: "DT_RAFT_CANCELLED", mayHaveExecuted: false };
      const ended = assert.rejects(call, unsent);
      setImmediate(() => abort.abort());
      await ended;
      const late = client.call(WRITE, 1, encodeNothing, null, decodeNumber, { signal, session });
      await expect(late).rejects.toMatchObject(unsent);
    },
  );

  test("can be shared by many calls without leaking listeners", async () => {
    const { client } = await fixture();
    const warnings: Error[] = [];
    const note = (warning: Error): void => void warnings.push(warning);
    process.on("warning", note);
    const { signal } = new AbortController();
    const calls = Array.from({ length: 100 }, () =>
      client.call(WRITE, 1, encodeNothing, null, decodeNumber, { signal }),
    );
    expect(await Promise.all(calls)).toHaveLength(100);
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    process.off("warning", note);
    expect(warnings).toEqual([]);
  });
});

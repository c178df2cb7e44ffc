import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { RpcError } from "@dt/rpc";
import type { RaftClient } from "../../src/index.ts";
import {
  clientOf,
  decodeNumber,
  encodeNothing,
  leaderOf,
  STALL,
  startNodes,
  WRITE,
} from "./counting-nodes.kit.ts";

/** Connection limits that allow only a few calls. */
const NARROW = { maxInFlightRequests: 4, maxWaitingCalls: 4 };

function write(client: RaftClient, timeoutMs?: number): Promise<number> {
  return client.call(WRITE, 1, encodeNothing, null, decodeNumber, { timeoutMs });
}

test("calls over the connection's limit are queued and sent in order", async () => {
  const nodes = await startNodes(1);
  const client = clientOf(nodes, { rpc: NARROW });
  const calls = Array.from({ length: 5000 }, () => write(client));
  expect(await Promise.all(calls)).toEqual(calls.map((_, i) => i + 1));
});

test("a call that is still queued at its deadline is reported as not executed", async () => {
  const nodes = await startNodes(1);
  const client = clientOf(nodes, { rpc: NARROW });
  const leader = await leaderOf(nodes);
  await write(client);
  const stalled = Array.from({ length: 20 }, () =>
    client.call(STALL, 1, encodeNothing, null, decodeNumber),
  );
  await until(() => leader.stalled.length === NARROW.maxInFlightRequests);
  await expect(write(client, 100)).rejects.toMatchObject({
    code: "DT_RPC_TIMEOUT",
    mayHaveExecuted: false,
  });
  const responding = setInterval(() => {
    for (const request of leader.stalled.splice(0)) {
      request.reply((writer, value: number) => writer.u32(value), 7);
    }
  }, 5);
  expect(await Promise.all(stalled)).toEqual(stalled.map(() => 7));
  clearInterval(responding);
  expect(await write(client)).toBe(2);
});

test("the number of queued calls is bounded", async () => {
  const nodes = await startNodes(1);
  const client = clientOf(nodes, { maxWaitingCalls: 3 });
  const calls = await Promise.allSettled(Array.from({ length: 5 }, () => write(client)));
  expect(calls.map(({ status }) => status)).toEqual([
    "fulfilled",
    "fulfilled",
    "fulfilled",
    "rejected",
    "rejected",
  ]);
  const [, , , rejected] = calls;
  const reason: unknown = rejected?.status === "rejected" ? rejected.reason : null;
  expect(reason).toBeInstanceOf(RpcError);
  expect(reason).toMatchObject({ code: "DT_RPC_FLOW_CONTROL", mayHaveExecuted: false });
});

import { memoryBudget } from "@dt/rpc/internal";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { rejectExcessClient } from "../../src/transport/handshake/client-limit.ts";
import {
  clientOf,
  decodeNumber,
  encodeNothing,
  leaderOf,
  STALL,
  startNodes,
  WRITE,
} from "./counting-nodes.kit.ts";

const MIB = 1 << 20;

function setLimit(limitBytes: number): void {
  const before = memoryBudget.limitBytes;
  memoryBudget.limitBytes = limitBytes;
  onTestFinished(() => void (memoryBudget.limitBytes = before));
}

test("members replicate while clients wait for the memory budget", async () => {
  const nodes = await startNodes(3);
  const leader = await leaderOf(nodes);
  const client = clientOf(nodes);
  await client.call(WRITE, 1, encodeNothing, null, decodeNumber);
  const { exhaustedCount, limitBytes } = memoryBudget;
  memoryBudget.charge("rpc", 2 * limitBytes);
  const call = client.call(WRITE, 1, encodeNothing, null, decodeNumber);
  try {
    await until(() => memoryBudget.exhaustedCount > exhaustedCount);
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    leader.group.propose(0, Buffer.alloc(MIB), 0, MIB, { succeed: resolve, fail: reject });
    expect(await promise).toBe(2);
  } finally {
    memoryBudget.release("rpc", 2 * limitBytes);
  }
  expect(await call).toBe(3);
});

test("a repeatable call is retried when its response is dropped at the budget", async () => {
  const nodes = await startNodes(1);
  const leader = await leaderOf(nodes);
  const client = clientOf(nodes);
  setLimit(4 * MIB);
  const calls = Array.from({ length: 10 }, () =>
    client.call(STALL, 1, encodeNothing, null, decodeNumber, { idempotent: true }),
  );
  let isDone = false;
  const all = Promise.all(calls).finally(() => (isDone = true));
  await until(() => leader.stalled.length === 10);
  let attempts = 0;
  await until(() => {
    for (const request of leader.stalled.splice(0)) {
      attempts++;
      request.replyBytes(Buffer.alloc(MIB));
    }
    return isDone;
  });
  expect(await all).toEqual(calls.map(() => 0));
  expect(attempts).toBeGreaterThan(10);
});

test("the number of client connections follows the budget", () => {
  setLimit(256 * MIB);
  expect(rejectExcessClient(8191)).toBeNull();
  expect(rejectExcessClient(8192)?.code).toBe("DT_RPC_TOO_MANY_CONNECTIONS");
});

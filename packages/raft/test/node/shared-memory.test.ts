import { expect, test } from "vitest";
import { MessageKind } from "../../src/core/message.ts";
import { GroupMemory } from "../../src/node/node-memory.ts";
import { GroupCluster } from "./group-cluster.ts";

const MIB = 1 << 20;
const WRITES = 64;
const WRITE_BYTES = 16 << 10;

/** The bytes that a leader sends to a silent follower when its node has `busyGroups` busy groups. */
async function bytesAhead(busyGroups: number): Promise<number> {
  const cluster = new GroupCluster(3);
  for (let i = 0; i < busyGroups; i++) {
    new GroupMemory(cluster.memory).note(MIB, MIB, 0);
  }
  await cluster.start();
  const { id, group } = await cluster.leader();
  const silent = cluster.nodes.find((node) => node.id !== id)?.id;
  let bytes = 0;
  cluster.onWay = (message) => {
    if (message.kind === MessageKind.append && message.to === silent) {
      bytes += message.batches.reduce((sum, batch) => sum + batch.bytes.length, 0);
    }
    return message.kind === MessageKind.appendReply && message.from === silent ? null : message;
  };
  const writes = Array.from({ length: WRITES }, () =>
    cluster.propose(group, "x".repeat(WRITE_BYTES)),
  );
  await cluster.runUntil("the writes", () => writes.every(({ text }) => text !== "waits"));
  return bytes;
}

test("a leader keeps fewer bytes in flight when other groups of its node are busy", async () => {
  expect(await bytesAhead(1)).toBeGreaterThanOrEqual(WRITES * WRITE_BYTES);
  expect(await bytesAhead(1000)).toBeLessThanOrEqual(MIB / 4 + WRITE_BYTES);
});

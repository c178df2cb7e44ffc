import { expect, test } from "vitest";
import { type Message, MessageKind } from "../../src/core/message.ts";
import type { EntryCursor } from "../../src/node/pipeline/entry-cursor.ts";
import { GroupCluster } from "./group-cluster.ts";

const ENTRIES = 40;
const ENTRY_BYTES = 1 << 20;

test("a long backlog of committed entries is applied in parts, with other work in between", async () => {
  const cluster = new GroupCluster(1, {
    maxEntryBytes: ENTRY_BYTES,
    maxPendingBytes: 2 * ENTRIES * ENTRY_BYTES,
  });
  await cluster.start();
  const { group, machine } = await cluster.leader();
  const { clock } = cluster;
  let inARow = 0;
  let most = 0;
  const apply = machine.applyBatch.bind(machine);
  machine.applyBatch = (entries: EntryCursor, results: number[]): void => {
    if (inARow === 0) {
      clock.defer(() => (inARow = 0));
    }
    const before = results.length;
    apply(entries, results);
    inARow += results.length - before;
    most = Math.max(most, inARow);
  };
  const payload = "x".repeat(ENTRY_BYTES - 100);
  const writes = Array.from({ length: ENTRIES }, () => cluster.propose(group, payload));
  await cluster.runUntil("the writes", () => writes.every(({ text }) => text !== "waits"));
  expect(writes.at(-1)?.text).toBe(`result ${ENTRIES}`);
  expect(most).toBeLessThan(ENTRIES / 2);
});

test("the first writes of a 1 MB commit get responses before the last are applied", async () => {
  const cluster = new GroupCluster(1);
  await cluster.start();
  const { group, machine } = await cluster.leader();
  const writes = Array.from({ length: 32 }, () => cluster.propose(group, "x".repeat(32_000)));
  const responded = new Set<number>();
  const apply = machine.applyBatch.bind(machine);
  machine.applyBatch = (entries: EntryCursor, results: number[]): void => {
    cluster.clock.defer(() => responded.add(writes.filter(({ text }) => text !== "waits").length));
    apply(entries, results);
  };
  await cluster.runUntil("the writes", () => writes.every(({ text }) => text !== "waits"));
  expect([...responded]).toEqual([8, 16, 24, 32]);
});

test("a leader that is deposed in the turn that commits many writes responds to all of them", async () => {
  const cluster = new GroupCluster(3);
  await cluster.start();
  const { group } = await cluster.leader();
  await cluster.run(100);
  const acks: Message[] = [];
  cluster.onWay = (message) => {
    if (message.kind === MessageKind.appendReply) {
      acks[0] = message;
    }
    return message.kind === MessageKind.append ? message : null;
  };
  const writes = Array.from({ length: 20 }, () => cluster.propose(group, "x".repeat(100_000)));
  await cluster.run(100);
  expect(writes.map(({ text }) => text)).toEqual(writes.map(() => "waits"));
  // Replace the next two replies with the last ack and a reply of a higher term.
  const late = acks.flatMap((ack) => [ack, { ...ack, term: ack.term + 1 }]);
  cluster.onWay = (message) =>
    message.kind === MessageKind.heartbeatReply || message.kind === MessageKind.appendReply
      ? (late.shift() ?? null)
      : message;
  await cluster.runUntil("the end of its leadership", () => group.status().role !== "leader");
  expect(writes.map(({ text }) => text)).toEqual(writes.map((_, i) => `result ${i + 1}`));
});

test("a group that commits more per turn than one apply part still catches up and stays fresh", async () => {
  const cluster = new GroupCluster(1);
  await cluster.start();
  const { group } = await cluster.leader();
  const payload = "x".repeat(32_000);
  let laggingTurns = 0;
  let longest = 0;
  let turns = 0;
  const turn = (): void => {
    Array.from({ length: 12 }, () => cluster.propose(group, payload));
    const { appliedIndex, commitIndex } = group.status();
    laggingTurns = appliedIndex < commitIndex ? laggingTurns + 1 : 0;
    longest = Math.max(longest, laggingTurns);
    if (++turns < 100) {
      cluster.clock.defer(turn);
    }
  };
  turn();
  await cluster.runUntil("the turns", () => turns === 100);
  expect(longest).toBeGreaterThan(0);
  expect(longest).toBeLessThan(4);
});

import { expect, test } from "vitest";
import { GroupCluster, Outcome } from "./group-cluster.ts";

const TEXT = Buffer.from("text");

test.each<[string, number, Buffer, number, number]>([
  ["the kind of another record type", 2 * 0x1_0000 + 1, TEXT, 0, 4],
  ["a negative kind", -1, TEXT, 0, 4],
  ["a non-integer kind", 0.5, TEXT, 0, 4],
  ["an end past the buffer", 0, TEXT, 0, 40],
  ["an end before the start", 0, TEXT, 3, 1],
  ["a fractional offset", 0, TEXT, 0, 2.5],
  ["a negative start", 0, TEXT, -1, 2],
  ["a text", 0, "text" as never, 0, 4],
  ["nothing", 0, undefined as never, 0, 0],
])("an entry with %s is rejected, and the other writes succeed", async (_, ...entry) => {
  const cluster = new GroupCluster(3);
  await cluster.start();
  const { group, machine } = await cluster.leader();
  const before = cluster.propose(group, "before");
  const wrong = new Outcome();
  group.propose(...entry, wrong);
  expect(wrong.error).toMatchObject({ code: "DT_RAFT_OPTIONS", mayHaveExecuted: false });
  const after = cluster.propose(group, "after");
  await cluster.runUntil("the others", () => after.text !== "waits");
  expect([before.text, after.text]).toEqual(["result 1", "result 2"]);
  expect(machine.items).toEqual(["before", "after"]);
});

import { expect, test } from "vitest";
import { healthOf, type GroupFacts, type NodeFacts } from "./group-health.ts";

const WELL = { term: 3, lag: 0, aloneMs: 0, leaderlessMs: 0, witnessFault: "" };

function pair(leaderId: number, running: readonly NodeFacts[]): GroupFacts {
  return { groupId: 7, voters: [1, 2], hasWitness: true, recordSpare: 1, leaderId, running };
}

test("a two-replica group tolerates one failure, and none while degraded", () => {
  const both = pair(1, [
    { nodeId: 1, ...WELL },
    { nodeId: 2, ...WELL },
  ]);
  expect(healthOf(both)).toMatchObject({ spare: 1, term: 3, advice: "" });
  // Any failure costs the config group its quorum, and the config group stores the witness.
  expect(healthOf({ ...both, recordSpare: 0 })).toMatchObject({ spare: 0 });
  const degraded = { nodeId: 1, ...WELL, aloneMs: 200_000 };
  const { spare, advice } = healthOf(pair(1, [degraded]));
  expect(spare).toBe(0);
  expect(advice).toContain("node 1 has had the only copy of new entries for 3 min");
  expect(advice).toContain("start node 2, or replace it with dt cluster replace");
  const back = healthOf(pair(1, [degraded, { nodeId: 2, ...WELL }]));
  expect(back).toMatchObject({
    spare: 0,
    advice: expect.stringContaining("node 2 is catching up"),
  });
});

test.each([
  ["behind", "node 2 may lack acknowledged entries. Start node 1. If it is permanently lost"],
  ["silent", "the config group, which stores the witness, does not respond. Start node 1"],
  [
    "absent",
    "dt cluster renew-witnesses creates a new one. Start node 1. If it is permanently lost",
  ],
])("an unavailable two-replica group reports the reason: %s", (witnessFault, text) => {
  const left = { nodeId: 2, ...WELL, leaderlessMs: 90_000, witnessFault };
  const { spare, advice, leaderlessMs } = healthOf(pair(0, [left]));
  expect([spare, leaderlessMs]).toEqual([-1, 90_000]);
  expect(advice).toContain("unavailable for 90 s");
  expect(advice).toContain(text);
});

test("a three-replica group names the nodes that it needs, and gives no advice during an election", () => {
  const three = { groupId: 7, voters: [1, 2, 3], hasWitness: false, recordSpare: 1, leaderId: 0 };
  const left = { nodeId: 2, ...WELL, leaderlessMs: 5000 };
  const still = healthOf({ ...three, running: [left] });
  expect(still.advice).toBe(
    "unavailable for 5 s: too few nodes of the group are running. Start node 1, 3",
  );
  const electing = healthOf({ ...three, running: [left, { nodeId: 3, ...WELL }] });
  expect(electing).toMatchObject({ spare: -1, advice: "" });
});

test("a group that stays without a leader gets advice even if its voters seem to be a quorum", () => {
  const left = { nodeId: 1, ...WELL, leaderlessMs: 40_000 };
  const outage = "unavailable for 40 s: the running nodes cannot elect a leader";
  expect(healthOf(pair(0, [left])).advice).toBe(`${outage}. Start node 2`);
  expect(healthOf(pair(0, [left, { ...left, nodeId: 2 }])).advice).toBe(
    `${outage}. See their logs`,
  );
  expect(healthOf(pair(0, [left, { nodeId: 2, ...WELL }])).advice).toBe("");
});

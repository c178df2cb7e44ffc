import { simulateStateMachine, type SimRandom, type SimulatedCommand } from "@dt/raft/testing";
import { expect, it } from "vitest";
import { CoordinatorState } from "../src/group/coordinator-state.ts";
import { GROUP_CHANGE, type GroupChange } from "../src/group/group-entry.ts";

it("has the same consumer groups on every replica, through crashes and snapshots", async () => {
  let restores = 0;
  for (let seed = 1; seed <= 5 && restores === 0; seed++) {
    const report = await simulateStateMachine(seed, {
      create: () => new CoordinatorState(),
      command,
      state: ({ groups }) => [...groups].map(([name, group]) => [name, group.toStored()]),
    });
    restores = report.restores;
  }
  expect(restores).toBeGreaterThan(0);
});

/** A random change of a random group, valid or not. */
function command(random: SimRandom): SimulatedCommand {
  const group = `g${random.int(0, 2)}`;
  const memberId = `m${random.int(0, 4)}`;
  const partitions = [`a/${random.int(0, 3)}`, `b/${random.int(0, 3)}`];
  const topics = [
    ["a", 4],
    ["b", random.int(1, 4)],
  ] as const;
  const known = { instanceId: "", clientId: "", sessionTimeoutMs: 1000 };
  const changes: readonly GroupChange[] = [
    { kind: "join", group, member: { ...known, memberId, topics: ["a", "b"] }, topics },
    { kind: "join", group, member: { ...known, memberId, topics: ["a"] }, topics },
    { kind: "leave", group, memberId },
    { kind: "release", group, memberId, partitions },
    { kind: "topics", group, topics },
    {
      kind: "commit",
      group,
      memberId: random.int(0, 3) === 0 ? "" : memberId,
      positions: partitions.map((name) => [name, { offset: random.int(0, 1000), metadata: "" }]),
    },
    { kind: "forget", group, usedMs: random.int(0, 1) * Number.MAX_SAFE_INTEGER },
  ];
  const change = changes[random.int(0, changes.length - 1)];
  return { bizType: GROUP_CHANGE, payload: Buffer.from(JSON.stringify(change)) };
}

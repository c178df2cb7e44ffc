import { expect, test } from "vitest";
import { HandDriven } from "./hand-driven.test.kit.ts";
import { InputKind } from "./input.ts";
import { MessageKind } from "./message.ts";
import { accepted, heartbeat } from "./messages.test.kit.ts";
import { type Output, Role } from "./output.ts";

/** Ticks every millisecond; none before the time that the core names may have anything to say. */
function tickUntilDue(node: HandDriven): Output {
  const dueMs = node.core.tickDueMs;
  expect(dueMs).toBeGreaterThan(node.nowMs);
  while (node.nowMs + 1 < dueMs) {
    node.nowMs++;
    node.feed({ kind: InputKind.tick });
    expect(node.core.hasOutput).toBe(false);
  }
  return node.tick(1);
}

function leader(): HandDriven {
  const node = new HandDriven();
  node.win();
  node.persistAll();
  node.nowMs += 30;
  node.receive(accepted(1, 1, { sentAtMs: node.nowMs }));
  return node;
}

test("a leader needs a tick for each heartbeat, and one when it has heard no quorum for an election timeout", () => {
  const node = leader();
  const heardMs = node.nowMs;
  const kinds: MessageKind[] = [];
  while (node.core.role === Role.leader) {
    kinds.push(...tickUntilDue(node).messages.map(({ kind }) => kind));
  }
  expect(node.nowMs).toBe(heardMs + 1000);
  expect(kinds).toEqual(Array.from({ length: 2 * 10 }, () => MessageKind.heartbeat));
});

test("a follower that hears its leader needs none before its election timeout", () => {
  const node = new HandDriven({ seed: 7 });
  node.nowMs = 10;
  node.receive(heartbeat(1, { clockMs: 5, clockRun: 7 }));
  tickUntilDue(node);
  expect(node.core.role).toBe(Role.preCandidate);
  expect(node.core.tickDueMs).toBe(0);
});

test("who has reads or a transfer under way, knows no leader, or follows one of the first release, needs every tick", () => {
  const [reading, handing] = [leader(), leader()];
  reading.read(1);
  handing.step({ kind: InputKind.transfer, token: 1, to: 3 });
  const following = new HandDriven();
  following.receive(heartbeat(1));
  const all = [reading, handing, new HandDriven(), following];
  expect(all.map(({ core }) => core.tickDueMs)).toEqual([0, 0, 0, 0]);
});

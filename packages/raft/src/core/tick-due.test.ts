import { expect, test } from "vitest";
import { HandDriven } from "./hand-driven.test.kit.ts";
import { InputKind } from "./input.ts";
import { MessageKind } from "./message.ts";
import { accepted, heartbeat } from "./messages.test.kit.ts";
import { type Output, Role } from "./output.ts";

/** Ticks every millisecond and checks that no tick before `tickDueMs` produces output. */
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

test("a leader needs a tick for each heartbeat and after an election timeout without a quorum", () => {
  const node = leader();
  const heardMs = node.nowMs;
  const kinds: MessageKind[] = [];
  while (node.core.role === Role.leader) {
    kinds.push(...tickUntilDue(node).messages.map(({ kind }) => kind));
  }
  expect(node.nowMs).toBe(heardMs + 1000);
  expect(kinds).toEqual(Array.from({ length: 2 * 10 }, () => MessageKind.heartbeat));
});

test("a follower with a live leader needs no tick before its election timeout", () => {
  const node = new HandDriven({ seed: 7 });
  node.nowMs = 10;
  node.receive(heartbeat(1, { clockMs: 5, clockRun: 7 }));
  tickUntilDue(node);
  expect(node.core.role).toBe(Role.preCandidate);
  expect(node.core.tickDueMs).toBe(0);
});

test("a node needs every tick with reads or a transfer in flight, without a leader, or with a first-release leader", () => {
  const [reading, handing] = [leader(), leader()];
  reading.read(1);
  handing.step({ kind: InputKind.transfer, token: 1, to: 3 });
  const following = new HandDriven();
  following.receive(heartbeat(1));
  const all = [reading, handing, new HandDriven(), following];
  expect(all.map(({ core }) => core.tickDueMs)).toEqual([0, 0, 0, 0]);
});

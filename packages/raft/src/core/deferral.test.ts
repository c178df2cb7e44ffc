import { describe, expect, test } from "vitest";
import { MAX_DEFERRED_BYTES } from "./deferral.ts";
import { type CoreSetup, HandDriven, ofKind, TEST_OPTIONS } from "./hand-driven.test.kit.ts";
import { type Input, InputKind } from "./input.ts";
import { type AppendReply, MessageKind, type NodeId } from "./message.ts";
import { accepted, heartbeatReply, refused } from "./messages.test.kit.ts";
import type { Output } from "./output.ts";
import { appends } from "./replication.test.kit.ts";

const { heartbeatMs } = TEST_OPTIONS;

function ack(node: HandDriven, from: NodeId, fields: Partial<AppendReply> = {}): Output {
  const { term, lastIndex } = node.core;
  return node.receive(accepted(term, lastIndex, { from, sentAtMs: node.nowMs, ...fields }));
}

function propose(node: HandDriven, entryBytes = 48): Output {
  const batch = node.nextBatch(1, entryBytes);
  return node.step({ kind: InputKind.propose, batch, mayDefer: true });
}

function receivers({ messages }: Output): NodeId[] {
  return ofKind(messages, MessageKind.append).map(({ to }) => to);
}

/** The first and the last entry that node 3 gets. */
function sentToThird(output: Output): (number | undefined)[][] {
  return appends(output, 3).map(({ batches }) => [
    batches[0]?.firstIndex,
    batches.at(-1)?.lastIndex,
  ]);
}

/** Everybody has entry 1; entry 2 is on its way to all. */
function racing(setup: CoreSetup = {}): HandDriven {
  const node = new HandDriven(setup);
  node.win();
  node.persistAll();
  node.peers.forEach((peer) => ack(node, peer));
  node.tick(heartbeatMs);
  propose(node);
  return node;
}

/** Node 3 has lost the race for entry 2, and lacks entry 3. */
function deferring(): HandDriven {
  const node = racing();
  node.persistAll();
  ack(node, 2);
  ack(node, 3);
  expect(receivers(propose(node))).toEqual([2]);
  return node;
}

describe("a follower that commits do not need", () => {
  test("gets what has gathered in place of a heartbeat, and stays deferred", () => {
    const node = deferring();
    node.nowMs += heartbeatMs - 1;
    propose(node);
    node.persistAll();
    ack(node, 2);
    expect(node.core.commitIndex).toBe(4);
    const output = node.tick(1);
    expect(sentToThird(output)).toEqual([[3, 4]]);
    expect(ofKind(output.messages, MessageKind.heartbeat)).toEqual([]);
    ack(node, 3);
    expect(receivers(propose(node))).toEqual([2]);
  });

  test("takes the place of one that hangs, a heartbeat later", () => {
    const node = deferring();
    node.persistAll();
    node.tick(heartbeatMs);
    ack(node, 3);
    expect(node.core.commitIndex).toBe(3);
    expect(receivers(propose(node))).toEqual([2, 3]);
    node.persistAll();
    ack(node, 3);
    ack(node, 2);
    expect(receivers(propose(node))).toEqual([3]);
  });

  test("is asked again when what had gathered was lost and nothing follows", () => {
    const node = deferring();
    node.persistAll();
    ack(node, 2);
    node.tick(heartbeatMs);
    node.receive(heartbeatReply(1, { from: 3, sentAtMs: node.nowMs }));
    expect(appends(node.tick(heartbeatMs), 3)).toMatchObject([{ prevIndex: 3, batches: [] }]);
  });

  const asks = { kind: MessageKind.readIndex, from: 3, to: 1, term: 1, run: 1, token: 1 } as const;
  const awaits = accepted(1, 2, { from: 3, sentAtMs: heartbeatMs, isCommitAwaited: true });
  test.each<[string, Input]>([
    ["the other one is unreachable", { kind: InputKind.unreachable, peer: 2 }],
    ["the other one refuses", { kind: InputKind.message, message: refused(1, 3, 2, 1) }],
    ["the leader hands over", { kind: InputKind.transfer, token: 1, to: 3 }],
    ["it serves a read", { kind: InputKind.message, message: asks }],
    ["somebody waits there for commits", { kind: InputKind.message, message: awaits }],
  ])("gets everything at once when %s", (_, input) => {
    expect(sentToThird(deferring().step(input))).toEqual([[3, 3]]);
  });

  test("gets everything at once when the host has time again", () => {
    expect(sentToThird(deferring().propose())).toEqual([[3, 4]]);
  });

  test("is fed at once again when what has gathered does not fit into its window", () => {
    const node = racing({ options: { windowAppends: 1, maxAppendBytes: 48 } });
    node.persistAll();
    ack(node, 2);
    ack(node, 3);
    for (let i = 0; i < 2; i++) {
      propose(node);
      node.persistAll();
      ack(node, 2);
    }
    expect(sentToThird(node.tick(heartbeatMs))).toEqual([[3, 3]]);
    expect(sentToThird(ack(node, 3, { index: 3 }))).toEqual([[4, 4]]);
  });

  test("lacks no more than a limit of bytes", () => {
    expect(sentToThird(propose(deferring(), MAX_DEFERRED_BYTES))).toEqual([[3, 4]]);
  });
});

describe("nobody is deferred", () => {
  test("while the leader's own disk is the last", () => {
    const node = racing();
    ack(node, 2);
    ack(node, 3);
    expect(receivers(propose(node))).toEqual([2, 3]);
  });

  test("who has not been sent everything", () => {
    const node = racing({ options: { windowAppends: 1 } });
    node.persistAll();
    ack(node, 2);
    propose(node);
    expect(sentToThird(ack(node, 3, { index: 2 }))).toEqual([[3, 3]]);
  });

  test("without whom those that are fed at once are no quorum", () => {
    const node = racing({ voters: [1, 2, 3, 4, 5] });
    for (const peer of [2, 3, 4, 5]) {
      ack(node, peer);
    }
    expect(node.core.commitIndex).toBe(2);
    expect(receivers(propose(node))).toEqual([2, 3, 4]);
  });
});

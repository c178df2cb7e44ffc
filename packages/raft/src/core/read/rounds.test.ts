import { describe, expect, test } from "vitest";
import { HandDriven, ofKind } from "../hand-driven.test.kit.ts";
import { InputKind } from "../input.ts";
import { MessageKind, type Message } from "../message.ts";
import { accepted, heartbeatReply } from "../messages.test.kit.ts";
import type { Output } from "../output.ts";

/** A leader that has committed its no-op. */
function leader(voters: readonly number[] = [1, 2, 3]): HandDriven {
  const node = new HandDriven({ voters, options: { leaseReads: false } });
  node.win();
  node.persistAll();
  for (const peer of node.peers) {
    node.receive(accepted(1, 1, { from: peer }));
  }
  return node;
}

function asked({ messages }: Output): [to: number, readToken: number][] {
  return ofKind(messages, MessageKind.heartbeat).map(({ to, readToken }) => [to, readToken]);
}

/** Delivers the heartbeat response of `from` after `afterMs`. */
function respond(node: HandDriven, from: number, readToken: number, afterMs: number): Output {
  const sentAtMs = node.nowMs;
  node.nowMs += afterMs;
  return node.receive(heartbeatReply(1, { from, readToken, sentAtMs }) as Message);
}

describe("a round of heartbeats", () => {
  test("goes to only as many voters as a quorum needs", () => {
    expect(asked(leader().read(1))).toEqual([[2, 1]]);
    expect(asked(leader([1, 2, 3, 4, 5]).read(1))).toEqual([
      [2, 1],
      [3, 1],
    ]);
  });

  test("is returned by takeRound unless other output is pending", () => {
    const node = leader();
    const round = () => node.core.takeRound(node.nowMs, node.nowMs);
    expect(round()).toEqual([]);
    node.feed({ kind: InputKind.read, token: 1 });
    expect(node.core.isRoundDue).toBe(true);
    expect(round()).toMatchObject([{ kind: MessageKind.heartbeat, to: 2, readToken: 1 }]);
    expect(round()).toEqual([]);
    node.feed({ kind: InputKind.read, token: 2 });
    const responded = heartbeatReply(1, { readToken: 1, sentAtMs: node.nowMs });
    node.feed({ kind: InputKind.message, message: responded });
    expect(round()).toEqual([]);
    const { messages, readGrants } = node.take();
    expect(readGrants).toEqual([{ token: 1, index: 1 }]);
    expect(messages).toMatchObject([{ to: 2, readToken: 2 }]);
  });

  test("is shared by all reads that arrive during the previous round, and is sent when that completes", () => {
    const node = leader();
    node.read(1);
    expect(asked(node.read(2))).toEqual([]);
    expect(asked(node.read(3))).toEqual([]);
    const first = respond(node, 2, 1, 0.1);
    expect(first.readGrants).toEqual([{ token: 1, index: 1 }]);
    expect(asked(first)).toEqual([[2, 3]]);
    expect(respond(node, 2, 3, 0.1).readGrants).toHaveLength(2);
    expect(node.core.hasOutput).toBe(false);
  });

  test("goes to every member at roundDueMs if a response is late", () => {
    const node = leader();
    node.read(1);
    expect(node.core.roundDueMs).toBe(node.nowMs + 2);
    expect(asked(node.tick(1))).toEqual([]);
    expect(asked(node.tick(1))).toEqual([
      [2, 1],
      [3, 1],
    ]);
    expect(node.core.roundDueMs).toBe(Infinity);
    expect(asked(node.tick(3))).toEqual([]);
    expect(respond(node, 3, 1, 0).readGrants).toHaveLength(1);
  });

  test("does not wait for the previous round on a slow link", () => {
    const node = leader();
    node.read(1);
    node.tick(2);
    expect(asked(node.read(2))).toEqual([]);
    expect(node.core.roundDueMs).toBe(node.nowMs + 2);
    expect(asked(node.tick(2))).toEqual([
      [2, 2],
      [3, 2],
    ]);
  });

  test("goes to the fastest voters first", () => {
    const node = leader();
    node.read(1);
    node.tick(2);
    expect(respond(node, 3, 1, 0.1).readGrants).toHaveLength(1);
    expect(asked(node.read(2))).toEqual([[3, 2]]);
  });
});

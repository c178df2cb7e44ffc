import { describe, expect, test } from "vitest";
import { entries } from "../entries.test.kit.ts";
import { HandDriven, ofKind } from "../hand-driven.test.kit.ts";
import { InputKind } from "../input.ts";
import { MessageKind } from "../message.ts";
import { accepted, append, heartbeat, heartbeatReply } from "../messages.test.kit.ts";

describe("the state of a leader", () => {
  /** A leader in term 2 with three entries of term 1, none of them known to be committed. */
  function leader(voters: readonly number[] = [1, 2, 3]): HandDriven {
    const node = new HandDriven({ voters, log: entries(1, 1, 1) });
    node.win();
    node.persistAll();
    return node;
  }

  function freshMs({ core, nowMs }: HandDriven): number {
    return core.freshMs(nowMs);
  }

  test("is not fresh until an entry of its term is committed, regardless of responses", () => {
    const node = leader();
    node.receive(heartbeatReply(2, { sentAtMs: node.nowMs }));
    expect(node.core.isReadable).toBe(false);
    expect(freshMs(node)).toBe(-1);
  });

  test("is not fresh until the committed entries are applied", () => {
    const node = leader();
    const sentAtMs = node.nowMs;
    node.receive(accepted(2, 4, { sentAtMs }));
    expect(node.core.commitIndex).toBe(4);
    node.step({ kind: InputKind.applied, index: 3 });
    expect(freshMs(node)).toBe(-1);
    node.step({ kind: InputKind.applied, index: 4 });
    expect(freshMs(node)).toBe(sentAtMs);
  });

  test("keeps its previous freshness while it applies more entries", () => {
    const node = leader();
    const sentAtMs = node.nowMs;
    node.receive(accepted(2, 4, { sentAtMs }));
    node.step({ kind: InputKind.applied, index: 4 });
    node.tick(100);
    node.receive(heartbeatReply(2, { sentAtMs: sentAtMs + 100 }));
    expect(freshMs(node)).toBe(sentAtMs + 100);
    node.tick(50);
    node.propose();
    node.persistAll();
    node.receive(accepted(2, 5, { sentAtMs: node.nowMs }));
    expect(node.core).toMatchObject({ commitIndex: 5, appliedIndex: 4 });
    expect(freshMs(node)).toBe(sentAtMs + 100);
    node.step({ kind: InputKind.applied, index: 5 });
    expect(freshMs(node)).toBe(node.nowMs);
  });

  test("is not fresh at a sole voter that has not applied its log", () => {
    const node = leader([1]);
    expect(node.core.commitIndex).toBe(4);
    expect(freshMs(node)).toBe(-1);
    node.step({ kind: InputKind.applied, index: 4 });
    node.nowMs += 10_000;
    expect(freshMs(node)).toBe(node.nowMs);
  });
});

describe("the state of a follower", () => {
  /** A follower that has applied one entry of term 1. Its leader's heartbeats echo `clockMs`. */
  function follower(): HandDriven {
    const node = new HandDriven();
    node.nowMs = 1000;
    node.receive(append({ term: 1, batches: entries(1), commitIndex: 1 }));
    node.persistAll();
    node.step({ kind: InputKind.applied, index: 1 });
    return node;
  }

  const hears = (node: HandDriven, clockMs: number, clockRun = 7) =>
    node.receive(heartbeat(1, { leaderCommitIndex: 1, clockMs, clockRun }));

  test("is as fresh as the clock reading that the leader echoes, however late the echo arrives", () => {
    const node = follower();
    expect(node.core.freshMs(node.nowMs)).toBe(-1);
    const [reply] = ofKind(hears(node, 0).messages, MessageKind.heartbeatReply);
    expect(reply).toMatchObject({ clockMs: 1000, clockRun: 7 });
    node.nowMs = 9000;
    hears(node, 1000);
    expect(node.core.freshMs(node.nowMs)).toBe(1000);
  });

  test("ignores a clock reading from an earlier run", () => {
    const node = follower();
    hears(node, 900, 6);
    expect(node.core.freshMs(node.nowMs)).toBe(-1);
  });

  test("has unknown freshness after the machine was suspended", () => {
    const node = follower();
    hears(node, 900);
    expect(node.core.freshMs(node.nowMs)).toBe(900);
    node.core.compareClocks(node.nowMs + 1, 2_000_000);
    expect(node.core.freshMs(node.nowMs)).toBe(-1);
    hears(node, 900);
    expect(node.core.freshMs(node.nowMs)).toBe(-1);
  });

  test("is confirmed by ReadIndex if the leader echoes no clock reading, as in the first release", () => {
    const node = follower();
    node.receive(heartbeat(1, { leaderCommitIndex: 1 }));
    const [asked] = ofKind(node.tick(100).messages, MessageKind.readIndex);
    expect(asked).toMatchObject({ to: 2 });
    const { run, token } = asked!;
    node.nowMs += 700;
    const response = { kind: MessageKind.readIndexReply, from: 2, to: 1, term: 1, run, token };
    expect(node.receive({ ...response, index: 1 }).readGrants).toEqual([]);
    expect(node.core.freshMs(node.nowMs)).toBe(1100);
  });
});

describe("a leader echoes a follower's clock reading", () => {
  function leader(voters: readonly number[]): HandDriven {
    const node = new HandDriven({ voters });
    node.win();
    node.persistAll();
    return node;
  }

  /** The clock readings in the next heartbeats, by receiver. */
  const given = (node: HandDriven) =>
    ofKind(node.tick(100).messages, MessageKind.heartbeat).map(({ clockMs }) => clockMs);

  test("in the next message if the two form a quorum", () => {
    const node = leader([1, 2, 3]);
    node.receive(accepted(1, 1, { clockMs: 77, clockRun: 5 }));
    expect(given(node)).toEqual([77, 0]);
  });

  test("otherwise after a quorum has responded to a later message", () => {
    const node = leader([1, 2, 3, 4, 5]);
    node.receive(accepted(1, 1, { clockMs: 77, clockRun: 5 }));
    expect(given(node)).toEqual([0, 0, 0, 0]);
    const sentAtMs = node.nowMs;
    node.receive(heartbeatReply(1, { clockMs: 177, clockRun: 5, sentAtMs }));
    node.receive(heartbeatReply(1, { from: 3, sentAtMs }));
    expect(given(node)).toEqual([77, 0, 0, 0]);
  });
});

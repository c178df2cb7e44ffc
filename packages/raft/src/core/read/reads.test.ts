import { describe, expect, test } from "vitest";
import { HandDriven, ofKind } from "../hand-driven.test.kit.ts";
import { InputKind } from "../input.ts";
import { MessageKind } from "../message.ts";
import { accepted, append, heartbeat, heartbeatReply } from "../messages.test.kit.ts";
import { DropReason } from "../output.ts";

/** A leader that has committed its no-op. */
function leader(voters: readonly number[] = [1, 2, 3]): HandDriven {
  const node = new HandDriven({ voters });
  node.win();
  node.persistAll();
  for (const peer of node.peers) {
    node.receive(accepted(1, 1, { from: peer }));
  }
  return node;
}

describe("a linearizable read", () => {
  test("is granted with the commit index at its arrival once a quorum responds to a later message", () => {
    const node = leader();
    expect(ofKind(node.read(10).messages, MessageKind.heartbeat)).toMatchObject([
      { to: 2, readToken: 10 },
    ]);
    node.propose();
    node.persistAll();
    node.receive(accepted(1, 2, { readToken: 9 }));
    expect(node.core.commitIndex).toBe(2);
    expect(node.receive(heartbeatReply(1, { readToken: 10 })).readGrants).toEqual([
      { token: 10, index: 1 },
    ]);
    expect(node.receive(heartbeatReply(1, { from: 3, readToken: 10 })).readGrants).toEqual([]);
  });

  test("is not confirmed by a minority", () => {
    const node = leader([1, 2, 3, 4, 5]);
    node.read(10);
    expect(node.receive(heartbeatReply(1, { from: 2, readToken: 10 })).readGrants).toEqual([]);
    expect(node.receive(heartbeatReply(1, { from: 2, readToken: 10 })).readGrants).toEqual([]);
    expect(node.receive(heartbeatReply(1, { from: 4, readToken: 10 })).readGrants).toHaveLength(1);
  });

  test("is not confirmed by responses to an earlier round", () => {
    const node = leader();
    node.read(10);
    node.read(11);
    expect(node.receive(heartbeatReply(1, { readToken: 10 })).readGrants).toEqual([
      { token: 10, index: 1 },
    ]);
    expect(node.receive(heartbeatReply(1, { from: 3, readToken: 10 })).readGrants).toEqual([]);
    expect(node.receive(heartbeatReply(1, { from: 3, readToken: 11 })).readGrants).toHaveLength(1);
  });

  test("is not confirmed by a token that was never sent", () => {
    const node = leader();
    node.receive(heartbeatReply(1, { readToken: 99 }));
    expect(node.read(10).readGrants).toEqual([]);
    expect(node.receive(heartbeatReply(1, { from: 3, readToken: 5 })).readGrants).toEqual([]);
  });

  test("is not confirmed by responses of an earlier term", () => {
    const node = leader();
    node.receive(heartbeat(2));
    node.nowMs += 1000;
    node.win();
    node.persistAll();
    node.receive(accepted(3, 2));
    node.read(10);
    expect(node.receive(heartbeatReply(1, { readToken: 10 })).readGrants).toEqual([]);
    expect(node.receive(heartbeatReply(3, { readToken: 10 })).readGrants).toHaveLength(1);
  });

  test("is confirmed by acks of appends too", () => {
    const node = leader();
    node.read(10);
    expect(node.receive(accepted(1, 1, { readToken: 10 })).readGrants).toHaveLength(1);
  });

  test("shares one heartbeat round with all reads of its turn", () => {
    const node = leader();
    for (let token = 1; token <= 1000; token++) {
      node.feed({ kind: InputKind.read, token });
    }
    expect(node.take().messages).toHaveLength(1);
    expect(node.receive(heartbeatReply(1, { readToken: 1000 })).readGrants).toHaveLength(1000);
  });

  test("is confirmed by a later round when its own was lost", () => {
    const node = leader();
    node.read(10);
    expect(ofKind(node.tick(100).messages, MessageKind.heartbeat)).toMatchObject([
      { readToken: 10 },
      { readToken: 10 },
    ]);
    node.read(12);
    expect(node.receive(heartbeatReply(1, { readToken: 12 })).readGrants).toEqual([
      { token: 10, index: 1 },
      { token: 12, index: 1 },
    ]);
  });

  test("waits until an entry of the current term is committed", () => {
    const node = new HandDriven();
    node.win();
    node.persistAll();
    expect(node.core.isReadable).toBe(false);
    node.read(10);
    expect(node.receive(heartbeatReply(1, { readToken: 10 })).readGrants).toEqual([]);
    const output = node.receive(accepted(1, 1));
    expect(output.readGrants).toEqual([{ token: 10, index: 1 }]);
    expect(node.core.isReadable).toBe(true);
  });

  test("is dropped when leadership is lost before it was confirmed", () => {
    const node = leader();
    node.read(10);
    node.read(11);
    const output = node.receive(append({ term: 2, from: 3, prevIndex: 1, prevTerm: 1 }));
    expect(output.readDrops).toEqual([
      { token: 10, reason: DropReason.leadershipLost },
      { token: 11, reason: DropReason.leadershipLost },
    ]);
    node.nowMs += 1000;
    node.win();
    node.persistAll();
    node.receive(accepted(3, 2));
    expect(node.receive(heartbeatReply(3, { readToken: 11 })).readGrants).toEqual([]);
  });

  test("is dropped by a non-leader", () => {
    expect(new HandDriven().read(3).readDrops).toEqual([
      { token: 3, reason: DropReason.notLeader },
    ]);
  });

  test("at a sole voter is granted immediately once its first entry is committed", () => {
    const node = new HandDriven({ voters: [1] });
    node.win();
    expect(node.read(1).readGrants).toEqual([]);
    expect(node.persistAll().readGrants).toEqual([{ token: 1, index: 1 }]);
    expect(node.read(2).readGrants).toEqual([{ token: 2, index: 1 }]);
  });

  test("is granted by confirmReads without a take, but only in the leader's term", () => {
    const node = leader();
    node.read(10);
    const confirm = (term: number, readToken: number) =>
      node.core.confirmReads(heartbeatReply(term, { readToken }), node.nowMs, node.nowMs);
    expect(confirm(1, 9)).toEqual([]);
    expect(confirm(1, 10)).toEqual([{ token: 10, index: 1 }]);
    expect(node.take().readGrants).toEqual([]);
    expect(confirm(2, 10)).toBeNull();
    node.receive(heartbeat(2));
    expect(confirm(2, 10)).toBeNull();
  });

  test("Q3 that is requested again needs a new round", () => {
    const node = leader();
    node.read(10);
    expect(node.read(10).messages).toEqual([]);
    const first = node.receive(heartbeatReply(1, { readToken: 10 }));
    expect(first.readGrants).toHaveLength(1);
    expect(ofKind(first.messages, MessageKind.heartbeat)).toMatchObject([{ readToken: 11 }]);
    expect(node.receive(heartbeatReply(1, { from: 3, readToken: 10 })).readGrants).toEqual([]);
    expect(node.receive(heartbeatReply(1, { from: 3, readToken: 11 })).readGrants).toHaveLength(1);
  });
});

test("forwarded reads do not accumulate while the leader is unconfirmed, and all get a response", () => {
  const node = leader([1, 2, 3, 4, 5]);
  const asks = (from: number, token: number) =>
    node.receive({ kind: MessageKind.readIndex, from, to: 1, term: 1, run: 7, token });
  node.nowMs += 10_000;
  for (let token = 1; token <= 100; token++) {
    asks(2, token);
    asks(3, token);
  }
  node.receive(heartbeatReply(1, { from: 4, readToken: 1000 }));
  const confirmed = node.receive(heartbeatReply(1, { from: 5, readToken: 1000 }));
  // A response covers all earlier requests from the same member.
  const responded = ofKind(confirmed.messages, MessageKind.readIndexReply);
  expect(responded.map(({ to, token }) => [to, token])).toEqual([
    [2, 1],
    [3, 1],
    [2, 100],
    [3, 100],
  ]);
});

test("a read forwarded by a voter confirms itself if that voter and the leader form a quorum", () => {
  const asks = (voters: readonly number[]) => {
    const node = leader(voters);
    node.nowMs += 10_000;
    return node.receive({ kind: MessageKind.readIndex, from: 2, to: 1, term: 1, run: 7, token: 5 });
  };
  const response = [{ to: 2, run: 7, token: 5, index: 1 }];
  expect(ofKind(asks([1, 2, 3]).messages, MessageKind.readIndexReply)).toMatchObject(response);
  expect(ofKind(asks([1, 2, 3, 4]).messages, MessageKind.readIndexReply)).toEqual([]);
});

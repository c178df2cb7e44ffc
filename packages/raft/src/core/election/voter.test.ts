import { describe, expect, test } from "vitest";
import { entries } from "../entries.test.kit.ts";
import { HandDriven, idleFollower, ofKind } from "../hand-driven.test.kit.ts";
import { MessageKind } from "../message.ts";
import { append, heartbeat, preVote, preVoteReply, vote } from "../messages.test.kit.ts";
import { Role } from "../output.ts";

describe("a voter with a live leader", () => {
  test("rejects votes and pre-votes for the minimum timeout and keeps its term", () => {
    const node = new HandDriven();
    node.nowMs = 5000;
    node.receive(heartbeat(1));
    node.nowMs = 5999;
    for (const request of [preVote(9, 9, 8, 3), vote(9, 9, 8, 3)]) {
      expect(node.receive(request).messages).toMatchObject([{ granted: false, term: 1 }]);
    }
    expect(node.core.term).toBe(1);
    node.nowMs = 6000;
    expect(node.receive(preVote(9, 9, 8, 3)).messages).toMatchObject([{ granted: true }]);
    node.receive(vote(9, 9, 8, 3));
    expect([node.core.term, node.core.vote]).toEqual([9, 3]);
  });

  test("still rejects votes after its term has advanced, including votes in its current term", () => {
    const node = new HandDriven();
    node.nowMs = 5000;
    node.receive(heartbeat(1));
    node.receive(preVoteReply(4, false, 3));
    expect([node.core.term, node.core.leaderId]).toEqual([4, 0]);
    for (const term of [4, 5]) {
      expect(node.receive(vote(term, 9, 3, 3)).messages).toMatchObject([{ granted: false }]);
    }
    expect([node.core.term, node.core.vote]).toEqual([4, 0]);
  });

  test("rejects votes for the minimum timeout after a restart", () => {
    const node = new HandDriven();
    node.nowMs = 999;
    expect(node.receive(vote(9, 9, 8)).messages).toMatchObject([{ granted: false, term: 0 }]);
    node.nowMs = 1000;
    node.receive(vote(9, 9, 8));
    expect(node.core.vote).toBe(2);
  });

  test("a leader rejects other candidates while it leads", () => {
    const node = new HandDriven();
    node.win();
    expect(node.receive(preVote(9, 9, 8)).messages).toMatchObject([{ granted: false, term: 1 }]);
    expect(node.receive(vote(9, 9, 8)).messages).toMatchObject([{ granted: false, term: 1 }]);
    expect(node.core.role).toBe(Role.leader);
  });
});

describe("votes", () => {
  test("a grant is sent only when the vote is durable", () => {
    const node = idleFollower();
    const output = node.receive(vote(2, 0, 0));
    expect(output.messages).toEqual([]);
    expect(output.write).toMatchObject({ hardState: { term: 2, vote: 2 }, batches: [] });
    expect(node.persistAll().messages).toEqual([
      {
        kind: MessageKind.voteReply,
        from: 1,
        to: 2,
        term: 2,
        granted: true,
        removedAtIndex: 0,
        wallMs: expect.any(Number),
      },
    ]);
  });

  test("an earlier write does not release a grant", () => {
    const node = idleFollower();
    node.receive(append({ term: 1, batches: entries(1) }));
    node.nowMs = 3000;
    node.receive(vote(2, 9, 9, 3));
    expect(ofKind(node.persistOne().messages, MessageKind.voteReply)).toEqual([]);
    expect(ofKind(node.persistOne().messages, MessageKind.voteReply)).toHaveLength(1);
  });

  test("a pending grant is dropped when the term advances", () => {
    const node = idleFollower();
    node.receive(vote(2, 0, 0));
    node.receive(vote(3, 0, 0, 3));
    node.persistOne();
    expect(node.core.vote).toBe(3);
    expect(node.persistOne().messages).toEqual([
      {
        kind: MessageKind.voteReply,
        from: 1,
        to: 3,
        term: 3,
        granted: true,
        removedAtIndex: 0,
        wallMs: expect.any(Number),
      },
    ]);
  });

  test("a pending grant does not carry over to the next term", () => {
    const node = idleFollower();
    node.receive(vote(2, 0, 0));
    node.receive(heartbeat(3, { from: 3 }));
    expect(node.persistAll().messages).toEqual([]);
  });

  test("grants one vote per term, and grants it again to the same candidate", () => {
    const node = idleFollower();
    node.receive(vote(2, 0, 0));
    node.persistAll();
    expect(node.receive(vote(2, 9, 1, 3)).messages).toMatchObject([{ granted: false, term: 2 }]);
    const repeated = node.receive(vote(2, 0, 0));
    expect(repeated.messages).toMatchObject([{ granted: true, term: 2, to: 2 }]);
    expect(repeated.write).toBeNull();
  });

  test("a retry before the vote is durable waits and gets one response", () => {
    const node = idleFollower();
    node.receive(vote(2, 0, 0));
    expect(node.receive(vote(2, 0, 0)).messages).toEqual([]);
    expect(node.persistAll().messages).toHaveLength(1);
  });

  test("the stored vote is binding after a restart", () => {
    const node = idleFollower({ hardState: { term: 5, vote: 3 } });
    expect(node.receive(vote(5, 9, 4, 2)).messages).toMatchObject([{ granted: false }]);
    expect(node.receive(vote(5, 0, 0, 3)).messages).toMatchObject([{ granted: true }]);
    expect(node.receive(vote(6, 0, 0, 2)).messages).toEqual([]);
    expect(node.core.vote).toBe(2);
  });

  test("rejects a candidate with an outdated log but adopts its term", () => {
    const node = idleFollower({ log: entries(1, 2, 2) });
    expect(node.receive(vote(5, 9, 1)).messages).toMatchObject([{ granted: false, term: 5 }]);
    expect(node.receive(vote(6, 2, 2)).messages).toMatchObject([{ granted: false, term: 6 }]);
    expect(node.receive(vote(7, 3, 2)).messages).toEqual([]);
    expect([node.core.term, node.core.vote]).toEqual([7, 2]);
  });

  test("entries not yet durable count in the comparison", () => {
    const node = idleFollower();
    node.receive(append({ term: 1, batches: entries(1, 1) }));
    node.nowMs = 3000;
    expect(node.receive(vote(2, 1, 1, 3)).messages).toMatchObject([{ granted: false }]);
    expect(node.core.vote).toBe(0);
  });

  test("responds to requests of an earlier term with the current term", () => {
    const node = idleFollower({ hardState: { term: 5 } });
    expect(node.receive(vote(4, 9, 4)).messages).toEqual([
      {
        kind: MessageKind.voteReply,
        from: 1,
        to: 2,
        term: 5,
        granted: false,
        removedAtIndex: 0,
        wallMs: expect.any(Number),
      },
    ]);
  });

  test("a node that knows the leader of its term does not vote in that term", () => {
    const node = idleFollower({ hardState: { term: 2 } });
    node.receive(heartbeat(2, { from: 3 }));
    node.nowMs = 3000;
    expect(node.receive(vote(2, 9, 1)).messages).toMatchObject([{ granted: false }]);
  });

  test("granting a vote resets the election timeout, and rejecting one does not", () => {
    const node = idleFollower({ log: entries(1, 1) });
    node.tickUntil(Role.preCandidate);
    node.nowMs += 950;
    node.receive(vote(2, 0, 0));
    expect(node.core.role).toBe(Role.follower);
    node.tickUntil(Role.preCandidate);
    const lastMs = node.nowMs;
    node.nowMs += 900;
    node.receive(vote(3, 9, 2));
    node.pass(950);
    expect(node.core.role).toBe(Role.follower);
    expect(node.nowMs - lastMs).toBeGreaterThan(1800);
  });

  test("granting a vote ends the node's own pre-vote round", () => {
    const node = new HandDriven();
    node.tickUntil(Role.preCandidate);
    node.nowMs += 500;
    node.receive(vote(0, 0, 0));
    expect(node.core.role).toBe(Role.follower);
    node.receive(preVoteReply(1, true, 3));
    expect([node.core.term, node.core.role]).toEqual([0, Role.follower]);
  });
});

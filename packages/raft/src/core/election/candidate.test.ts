import { describe, expect, test } from "vitest";
import { entries } from "../entries.test.kit.ts";
import { HandDriven, ofKind } from "../hand-driven.test.kit.ts";
import { InputKind } from "../input.ts";
import { MessageKind } from "../message.ts";
import { append, heartbeat, preVote, preVoteReply, voteReply } from "../messages.test.kit.ts";
import { Role } from "../output.ts";

describe("timeouts", () => {
  test("a follower campaigns between the minimum and the maximum timeout", () => {
    for (let seed = 0; seed < 50; seed++) {
      const node = new HandDriven({ seed });
      node.pass(950);
      expect(node.core.role).toBe(Role.follower);
      node.pass(1050);
      expect(node.core.role).toBe(Role.preCandidate);
    }
  });

  test("every round draws a new timeout", () => {
    const node = new HandDriven({ options: { preVote: false } });
    const gaps = new Set<number>();
    let lastMs = 0;
    for (let round = 0; round < 10; round++) {
      const term = node.core.term;
      while (node.core.term === term) {
        node.tick(1);
      }
      gaps.add(node.nowMs - lastMs);
      lastMs = node.nowMs;
      node.persistAll();
    }
    expect(gaps.size).toBe(10);
  });

  test("a heartbeat resets the timeout", () => {
    const node = new HandDriven();
    for (let i = 0; i < 50; i++) {
      node.tick(100);
      node.receive(heartbeat(1));
    }
    expect(node.core.role).toBe(Role.follower);
    node.tickUntil(Role.preCandidate);
  });

  test("one tick after a long stall starts one round", () => {
    const node = new HandDriven({ options: { preVote: false } });
    node.tick(60_000);
    expect(node.core.term).toBe(1);
    node.persistAll();
    node.tick(50);
    expect(node.core.term).toBe(1);
  });

  test("C4 a follower waits one more tick for its leader after each stall before it campaigns", () => {
    const node = new HandDriven();
    for (let stall = 0; stall < 3; stall++) {
      node.receive(heartbeat(1));
      node.tick(100);
      node.tick(60_000);
      expect(node.core.role).toBe(Role.follower);
    }
    node.tick(60_000);
    expect(node.core.role).toBe(Role.preCandidate);
  });

  test("in a new group, the first leader campaigns immediately and retries quickly while the others wait", () => {
    const first = new HandDriven({ firstLeader: 1 });
    let asked = 0;
    for (let round = 0; round < 10; round++) {
      asked += ofKind(first.tick(round === 0 ? 0 : 125).messages, MessageKind.preVote).length;
    }
    expect(first.core.role).toBe(Role.preCandidate);
    expect(asked).toBe(20);
    const other = new HandDriven({ id: 2, firstLeader: 1 });
    other.pass(950);
    expect(other.core.role).toBe(Role.follower);
  });

  test("a node grants the first vote of a new group immediately, and later votes only after a timeout", () => {
    const grants = (hardState: { readonly term: number }, firstLeader: number): unknown[] => {
      const node = new HandDriven({ id: 2, firstLeader, hardState });
      const output = node.receive({ ...preVote(hardState.term + 1, 0, 0, 1), to: 2 });
      return ofKind(output.messages, MessageKind.preVoteReply).map(({ granted }) => granted);
    };
    expect(grants({ term: 0 }, 1)).toEqual([true]);
    // The node may have granted a lease: it has restarted, or the group is not known to be new.
    expect(grants({ term: 1 }, 1)).toEqual([false]);
    expect(grants({ term: 0 }, 0)).toEqual([false]);
  });

  test("a node that is not a voter never campaigns and still follows", () => {
    const node = new HandDriven({ id: 1, voters: [2, 3, 4] });
    node.pass(20_000);
    expect(node.core.role).toBe(Role.follower);
    expect(ofKind(node.receive(heartbeat(1)).messages, MessageKind.heartbeatReply)).toHaveLength(1);
    expect(node.core.leaderId).toBe(2);
  });

  test("a sole voter campaigns on its first tick and leads once its vote is durable", () => {
    const node = new HandDriven({ voters: [1] });
    node.tick();
    expect([node.core.role, node.core.term]).toEqual([Role.candidate, 1]);
    node.persistAll();
    expect(node.core.role).toBe(Role.leader);
  });
});

describe("a candidate", () => {
  test("requests votes only when its own vote is durable", () => {
    const node = new HandDriven();
    node.tickUntil(Role.preCandidate);
    const output = node.receive(preVoteReply(1, true));
    expect(output.messages).toEqual([]);
    expect(output.write!.hardState).toEqual({ term: 1, vote: 1, commitIndex: 0 });
    const asked = node.persistAll();
    expect(asked.messages).toEqual([
      {
        kind: MessageKind.vote,
        from: 1,
        to: 2,
        term: 1,
        lastIndex: 0,
        lastTerm: 0,
        isSuccessor: false,
      },
      {
        kind: MessageKind.vote,
        from: 1,
        to: 3,
        term: 1,
        lastIndex: 0,
        lastTerm: 0,
        isSuccessor: false,
      },
    ]);
  });

  test("starts no new round until its vote is durable", () => {
    const node = new HandDriven();
    node.tickUntil(Role.preCandidate);
    node.receive(preVoteReply(1, true));
    node.pass(10_000);
    expect([node.core.term, node.core.role]).toEqual([1, Role.candidate]);
    expect(ofKind(node.persistAll().messages, MessageKind.vote)).toHaveLength(2);
    node.pass(950);
    expect(node.core.role).toBe(Role.candidate);
  });

  test("gets a full round after sending its vote requests", () => {
    for (let slowMs = 1000; slowMs < 3000; slowMs += 100) {
      const node = new HandDriven();
      node.tickUntil(Role.preCandidate);
      node.receive(preVoteReply(1, true));
      node.pass(slowMs);
      node.persistAll();
      node.pass(950);
      expect(node.core.role).toBe(Role.candidate);
    }
  });

  test("wins with a quorum of votes of its term", () => {
    const node = new HandDriven({ voters: [1, 2, 3, 4, 5] });
    node.campaign();
    node.receive(voteReply(1, true, 2));
    node.receive(voteReply(1, true, 2));
    node.receive(voteReply(0, true, 3));
    node.receive(preVoteReply(1, true, 3));
    node.receive(voteReply(1, false, 4));
    expect(node.core.role).toBe(Role.candidate);
    node.receive(voteReply(1, true, 5));
    expect(node.core.role).toBe(Role.leader);
  });

  test("votes of an earlier round do not count in a later one", () => {
    const node = new HandDriven({ voters: [1, 2, 3, 4, 5], options: { preVote: false } });
    node.tickUntil(Role.candidate);
    node.persistAll();
    node.receive(voteReply(1, true, 2));
    while (node.core.term === 1) {
      node.tick(50);
    }
    node.persistAll();
    node.receive(voteReply(2, true, 3));
    expect([node.core.term, node.core.role]).toEqual([2, Role.candidate]);
  });

  test("follows a leader of its own term and adopts higher terms", () => {
    for (const message of [heartbeat(1), append({ term: 1 })]) {
      const node = new HandDriven();
      node.campaign();
      node.receive(message);
      expect([node.core.role, node.core.leaderId]).toEqual([Role.follower, 2]);
    }
    const node = new HandDriven();
    node.campaign();
    node.receive(voteReply(4, false));
    expect([node.core.role, node.core.term]).toEqual([Role.follower, 4]);
  });

  test("responds to a leader of an earlier term with its own term", () => {
    const node = new HandDriven({ log: entries(4) });
    node.campaign();
    expect(node.receive(heartbeat(4)).messages).toMatchObject([
      { kind: MessageKind.heartbeatReply, term: 5 },
    ]);
    expect(node.receive(append({ term: 4, prevIndex: 1, prevTerm: 4 })).messages).toMatchObject([
      { kind: MessageKind.appendReply, accepted: false, term: 5 },
    ]);
    expect(node.core.role).toBe(Role.candidate);
  });

  test("keeps every entry through any change of role", () => {
    const node = new HandDriven({ log: entries(1, 1) });
    node.receive(append({ term: 1, prevIndex: 2, prevTerm: 1 }));
    node.nowMs += 1000;
    node.campaign();
    node.receive(heartbeat(3));
    node.pass(3000);
    node.step({ kind: InputKind.tick });
    expect([node.core.lastIndex, node.core.lastTerm]).toEqual([2, 1]);
    expect(node.writes.every((write) => write.truncateFrom === 0)).toBe(true);
  });
});

test("does not challenge a previously leaseless leader that returns in a new term", () => {
  const node = new HandDriven();
  node.receive(heartbeat(1, { isLeaseless: true }));
  node.receive(append({ term: 2 }));
  const { answers } = node.step({ kind: InputKind.campaign, token: 1 });
  expect(answers).toMatchObject([{ refusal: { reason: "cannotCampaign" } }]);
});

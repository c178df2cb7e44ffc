import { describe, expect, test } from "vitest";
import { batchOf, entries, entriesAfter } from "../entries.test.kit.ts";
import { HandDriven, idleFollower, ofKind } from "../hand-driven.test.kit.ts";
import { MessageKind } from "../message.ts";
import { append, heartbeat, preVote, vote } from "../messages.test.kit.ts";
import { Role } from "../output.ts";

/** Three entries of term 1. A leader of term 2 has reported commit index 5. */
const LAGGING = {
  log: entries(1, 1, 1),
  hardState: { term: 2 },
  heardCommit: { index: 5, term: 2 },
};

describe("a node that knows of committed entries missing from its log", () => {
  test("does not campaign until it has them", () => {
    const node = new HandDriven(LAGGING);
    node.pass(10_000);
    expect(node.core.role).toBe(Role.follower);
    const log = LAGGING.log.at(-1)!;
    const batches = [batchOf(2, 48, 4, 2, log.chain)];
    node.receive(append({ term: 2, prevIndex: 3, prevTerm: 1, batches, commitIndex: 5 }));
    node.tickUntil(Role.preCandidate);
  });

  test("rejects candidates whose log ends before them", () => {
    const node = idleFollower(LAGGING);
    for (const request of [preVote(3, 4, 2), vote(3, 4, 2)]) {
      expect(node.receive(request).messages).toMatchObject([{ granted: false }]);
    }
    node.receive(vote(4, 5, 2));
    expect(node.persistAll().messages).toMatchObject([{ granted: true, term: 4 }]);
  });

  test.each([
    ["a heartbeat", heartbeat(2, { leaderCommitIndex: 2, commitTerm: 2 })],
    ["an append", append({ term: 2, prevIndex: 2, prevTerm: 2, commitIndex: 2, commitTerm: 2 })],
  ])("does not assume that a longer log of an earlier term has them, after %s", (_, message) => {
    const setup = { log: entries(1, 1, 1), heardCommit: { index: 0, term: 0 } };
    const before = new HandDriven(setup);
    before.receive(message);
    const restarted = new HandDriven({ ...LAGGING, heardCommit: before.core.heardCommit });
    for (const node of [before, restarted]) {
      node.pass(10_000);
      expect(node.core.role).toBe(Role.follower);
      expect(node.receive(preVote(3, 9, 1)).messages).toMatchObject([{ granted: false }]);
      expect(node.receive(preVote(3, 2, 2)).messages).toMatchObject([{ granted: true }]);
    }
  });

  test("campaigns if the commit reported by a later leader is in its log", () => {
    const node = new HandDriven({ log: entries(1, 1, 1), heardCommit: { index: 0, term: 0 } });
    node.receive(heartbeat(2, { leaderCommitIndex: 2, commitTerm: 1 }));
    node.tickUntil(Role.preCandidate);
    expect(node.core.heardCommit).toEqual({ index: 2, term: 2, entryTerm: 1 });
  });

  test("votes for a shorter log of a later term, which results from forced recovery", () => {
    const node = idleFollower(LAGGING);
    node.receive(vote(1003, 4, 1002));
    expect(node.persistAll().messages).toMatchObject([{ granted: true, term: 1003 }]);
  });

  test("ignores them if its log may lose committed entries", () => {
    const { log, hardState } = LAGGING;
    const node = new HandDriven({ log, hardState });
    node.receive(heartbeat(2, { leaderCommitIndex: 5 }));
    node.nowMs = 5000;
    node.receive(vote(3, 3, 1, 3));
    expect(node.persistAll().messages).toMatchObject([{ granted: true }]);
  });
});

describe("a node that removed a log ending at index 5 in term 3", () => {
  const REMOVED = { hardState: { term: 3 }, removedEnd: { index: 5, term: 3 } };

  test("votes as if it still had that log", () => {
    const node = idleFollower(REMOVED);
    const short = [vote(4, 4, 3), vote(4, 20, 2), preVote(4, 0, 0)];
    for (const request of short) {
      expect(node.receive(request).messages).toMatchObject([{ granted: false }]);
    }
    node.receive(vote(5, 5, 3));
    expect(node.persistAll().messages).toMatchObject([{ granted: true, term: 5 }]);
  });

  test("campaigns once it has entries up to that index or an entry of a later term", () => {
    for (const last of [batchOf(5, 48, 1, 3, 0), batchOf(1, 48, 1, 4, 0)]) {
      const node = new HandDriven(REMOVED);
      node.pass(10_000);
      expect(node.core.role).toBe(Role.follower);
      const batches = [last];
      node.receive(append({ term: 4, prevIndex: 0, prevTerm: 0, batches, commitIndex: 0 }));
      node.tickUntil(Role.preCandidate);
    }
  });
});

test("the leader's commit index is kept for the next start, even without the entries", () => {
  const node = new HandDriven({ log: entries(1), heardCommit: { index: 0, term: 0 } });
  node.receive(heartbeat(3, { leaderCommitIndex: 7 }));
  node.receive(heartbeat(4, { leaderCommitIndex: 6 }));
  expect(node.core.heardCommit).toEqual({ index: 7, term: 3, entryTerm: 0 });
  expect(node.core.clone().heardCommit).toEqual({ index: 7, term: 3, entryTerm: 0 });
});

test("an entry that differs from the leader's is not acknowledged, despite equal index and term", () => {
  const first = entries(1);
  const mine = entriesAfter(first[0]!, 2, 2, 2);
  const theirs = batchOf(1, 64, 2, 2, first[0]!.chain);
  const node = new HandDriven({ log: first, hardState: { term: 2 } });
  node.receive(append({ term: 2, prevIndex: 1, prevTerm: 1, batches: mine }));
  const again = node.persistAll();
  expect(ofKind(again.messages, MessageKind.appendReply)).toMatchObject([{ index: 4 }]);
  const other = append({ term: 2, prevIndex: 1, prevTerm: 1, batches: [theirs], commitIndex: 2 });
  expect(() => node.receive(other)).toThrow("same index and term are identical");
});

describe("after an operator has dropped committed entries", () => {
  const TERM = 2 ** 25;

  test.each([TERM, 2])(
    "a node in term %i campaigns once every voter is known to lack them",
    (term) => {
      const node = new HandDriven({ ...LAGGING, hardState: { term } });
      node.receive(preVote(TERM, 3, 1, 2));
      node.pass(10_000);
      expect([node.core.role, node.core.term]).toEqual([Role.follower, TERM]);
      node.receive(preVote(TERM, 2, 1, 3));
      node.tickUntil(Role.preCandidate);
    },
  );

  test("a candidate that skips the pre-vote gets a vote", () => {
    const node = idleFollower({ ...LAGGING, hardState: { term: TERM } });
    node.receive(preVote(TERM, 3, 1, 2));
    node.receive(vote(TERM + 1, 4, 1, 3));
    expect(node.persistAll().messages).toMatchObject([{ granted: true }]);
  });

  test("only the longest remaining log gets a vote", () => {
    const node = idleFollower({ ...LAGGING, hardState: { term: TERM } });
    node.receive(preVote(TERM, 4, 1, 3));
    expect(node.receive(preVote(TERM + 1, 3, 1, 2)).messages).toMatchObject([{ granted: false }]);
    expect(node.receive(preVote(TERM + 1, 4, 1, 3)).messages).toMatchObject([{ granted: true }]);
  });
});

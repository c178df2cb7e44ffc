import { expect, test } from "vitest";
import { entries } from "../entries.test.kit.ts";
import { idleFollower } from "../hand-driven.test.kit.ts";
import { heartbeat, preVote, vote } from "../messages.test.kit.ts";
import { Role } from "../output.ts";

/** Node 3 reports a log that ends in a forced configuration. */
const REPORT = preVote(2001, 2, 2001, 3);

test("a node that waits for a recovered peer does not campaign until the wait ends", () => {
  const node = idleFollower({ log: entries(1) });
  node.receive(REPORT);
  node.pass(19_000);
  expect(node.core.role).toBe(Role.follower);
  node.receive(REPORT);
  node.pass(4000);
  expect(node.core.role).toBe(Role.preCandidate);
});

test("a node that waits for a recovered peer votes only for a recovered log", () => {
  const node = idleFollower({ log: entries(1) });
  node.receive(REPORT);
  expect(node.receive(preVote(2, 1, 1)).messages).toMatchObject([{ granted: false }]);
  expect(node.receive(vote(2, 1, 1)).messages).toMatchObject([{ granted: false }]);
  node.receive(vote(2002, 2, 2001, 3));
  expect(node.persistAll().messages).toMatchObject([{ to: 3, granted: true }]);
});

test("a node that has had a leader does not wait for a recovered peer", () => {
  const node = idleFollower({ log: entries(1) });
  node.receive(heartbeat(1));
  node.receive(REPORT);
  node.pass(4000);
  expect(node.core.role).toBe(Role.preCandidate);
});

test("the report of a recovered log does not depose a leader", () => {
  const node = idleFollower({ log: entries(1) });
  node.win();
  node.receive(REPORT);
  expect(node.core.role).toBe(Role.leader);
});

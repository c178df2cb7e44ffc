import { expect, test } from "vitest";
import { HandDriven } from "../hand-driven.test.kit.ts";
import { heartbeatReply } from "../messages.test.kit.ts";

const DAY_MS = 86_400_000;
const START_MS = 1000 * DAY_MS;

test.for([
  ["a leader that is ahead of two followers", [1, 0, 0], 0],
  ["a leader that is behind two followers", [-1, 0, 0], 0],
  ["a leader that is ahead of its only follower", [1, 0], 0],
  ["an only follower that is ahead", [0, 1], 0],
  ["an only follower that is set back", [0, -1], 0],
  ["all clocks set back", [-1, -1, -1], -1],
] as const)("the group's time with %s", ([, [own, ...others], days]) => {
  const node = new HandDriven({ voters: [1, 2, 3].slice(0, others.length + 1) });
  node.wallAheadMs = START_MS;
  node.win();
  const wallMs = (aheadDays: number): number => START_MS + node.nowMs + aheadDays * DAY_MS;
  others.forEach((each, at) =>
    node.receive({ ...heartbeatReply(node.core.term), from: at + 2, wallMs: wallMs(each) }),
  );
  expect(node.core.timeMs(node.nowMs, wallMs(own))).toBe(wallMs(days));
});

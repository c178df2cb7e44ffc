import assert from "node:assert/strict";
import { beforeEach, describe, test } from "vitest";
import { Role } from "../../core/output.ts";
import { type GroupMeter, TurnTimes } from "./group-meter.ts";

describe("group timings", () => {
  const events: string[] = [];
  const meter: GroupMeter = {
    committed: (groupId, ms) => void events.push(`${groupId} committed ${ms}`),
    applied: (groupId, ms) => void events.push(`${groupId} applied ${ms}`),
    leaderChanged: (groupId) => void events.push(`${groupId} leader`),
    failed: () => {},
  };
  let nowMs = 0;
  let core = { commitIndex: 0, lastIndex: 0, leaderId: 0, role: Role.follower as Role, term: 1 };
  let times = new TurnTimes(7, meter, core, () => nowMs);

  beforeEach(() => {
    events.length = 0;
    nowMs = 0;
    core = { commitIndex: 5, lastIndex: 9, leaderId: 1, role: Role.leader, term: 3 };
    times = new TurnTimes(7, meter, core, () => nowMs);
    times.afterTurn(0);
  });

  test("commit latency runs from the appending turn to the committing turn", () => {
    core.lastIndex = 12;
    times.afterTurn(100);
    core.lastIndex = 20;
    times.afterTurn(103);
    core.commitIndex = 12;
    times.afterTurn(110);
    core.commitIndex = 20;
    times.afterTurn(111);
    assert.deepEqual(events, ["7 leader", "7 committed 10", "7 committed 8"]);
  });

  test("entries of an earlier leadership are not measured", () => {
    core.lastIndex = 12;
    times.afterTurn(100);
    Object.assign(core, { role: Role.follower, leaderId: 2, term: 4 });
    times.afterTurn(101);
    Object.assign(core, { commitIndex: 12, lastIndex: 15 });
    times.afterTurn(102);
    Object.assign(core, { role: Role.leader, leaderId: 1, term: 5, commitIndex: 15 });
    times.afterTurn(103);
    assert.deepEqual(events, ["7 leader", "7 leader", "7 leader"]);
  });

  test("tracks only uncommitted entries under continuous load", () => {
    for (let turn = 1; turn <= 10_000; turn++) {
      core.lastIndex++;
      core.commitIndex = core.lastIndex - 1;
      times.afterTurn(turn);
    }
    assert.equal(events.length, 1 + 9999);
    assert.equal(events.at(-1), "7 committed 1");
  });

  test("an apply is measured when it moved the applied index", () => {
    const applies = {
      appliedIndex: 4,
      run(): boolean {
        nowMs += 2;
        this.appliedIndex = 5;
        return false;
      },
    };
    times.run(applies);
    times.run(applies);
    assert.deepEqual(events, ["7 leader", "7 applied 2"]);
  });
});

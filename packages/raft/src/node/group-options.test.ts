import assert from "node:assert/strict";
import { describe, test } from "vitest";
import { RaftError } from "../errors.ts";
import {
  DEFAULT_GROUP_OPTIONS,
  fineTick,
  resolveGroupOptions,
  type GroupOptions,
} from "./group-options.ts";
import { LiveOptions } from "./live-options.ts";

function problemsOf(input: object): readonly string[] {
  try {
    resolveGroupOptions(input as GroupOptions);
  } catch (error) {
    assert.ok(error instanceof RaftError && error.fault.code === "DT_RAFT_OPTIONS");
    return error.fault.problems;
  }
  return [];
}

describe("group options", () => {
  test("returns frozen defaults when no options are given", () => {
    const options = resolveGroupOptions();
    assert.deepEqual(options, DEFAULT_GROUP_OPTIONS);
    assert.ok(Object.isFrozen(options));
    assert.equal(resolveGroupOptions({ heartbeatMs: 100 }).heartbeatMs, 100);
  });

  test("reports all problems together, with names and values", () => {
    const problems = problemsOf({ heartbeatMs: 0, tickMs: 1.5, preVote: "yes", colour: 1 });
    assert.equal(problems.length, 4);
    for (const name of ["heartbeatMs: 0", "tickMs: 1.5", 'preVote: "yes"', "colour: unknown"]) {
      assert.ok(
        problems.some((problem) => problem.startsWith(name)),
        name,
      );
    }
  });

  test("relations between options are checked", () => {
    assert.match(problemsOf({ electionTimeoutMinMs: 500 })[0] ?? "", /below 3 x heartbeatMs/);
    assert.match(problemsOf({ electionTimeoutMaxMs: 1500 })[0] ?? "", /not above/);
    assert.match(problemsOf({ tickMs: 200 })[0] ?? "", /more than half of heartbeatMs/);
    assert.match(problemsOf({ windowBytes: 1000 })[0] ?? "", /below maxAppendBytes/);
    assert.match(problemsOf({ maxPendingBytes: 1000 })[0] ?? "", /below maxEntryBytes/);
  });
});

test("uses a tick shorter than the election timeout range", () => {
  const close = { electionTimeoutMinMs: 1500, electionTimeoutMaxMs: 1600 };
  assert.equal(fineTick(resolveGroupOptions(close)), 25);
  assert.equal(fineTick(resolveGroupOptions({ ...close, electionTimeoutMaxMs: 1501 })), 1);
  assert.equal(fineTick(resolveGroupOptions({})), 50);
});

test("restores the tick when a narrow election timeout range is widened", () => {
  const live = new LiveOptions(resolveGroupOptions({ electionTimeoutMaxMs: 1600 }));
  assert.equal(live.current.tickMs, 25);
  live.change(live.resolve({ electionTimeoutMaxMs: 3000 }), 0);
  live.onTick(10_000);
  assert.equal(live.current.tickMs, 50);
});

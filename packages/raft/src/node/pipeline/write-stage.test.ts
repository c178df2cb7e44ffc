import assert from "node:assert/strict";
import { describe, test } from "vitest";
import type { Write } from "../../core/output.ts";
import { NO_SPACE_CODE, type LogState, type RaftLog } from "../../log/raft-log.ts";
import { WriteStage } from "./write-stage.ts";

/** A log whose writes the test completes. */
class ScriptedLog implements RaftLog {
  readonly queued: { sequence: number; done: (error: Error | null) => void }[] = [];
  open(): Promise<LogState> {
    return Promise.reject(new Error("not part of this test"));
  }
  write(write: Write, done: (error: Error | null) => void): void {
    this.queued.push({ sequence: write.io.sequence, done });
  }
  read(): Promise<[]> {
    return Promise.resolve([]);
  }
  readonly firstIndex = 1;
  termAt(): null {
    return null;
  }
  firstIndexAtOrAfter(): Promise<number> {
    return Promise.resolve(1);
  }
  dropHead(): void {
    // Not part of this test.
  }
  close(): Promise<void> {
    return Promise.resolve();
  }
  /** Completes all queued writes, oldest first. */
  complete(error: Error | null): void {
    for (const { done } of this.queued.splice(0)) {
      done(error);
    }
  }
  sequences(): number[] {
    return this.queued.map(({ sequence }) => sequence);
  }
}

const NO_SPACE = Object.assign(new Error("full"), { code: NO_SPACE_CODE });

function setUp() {
  const log = new ScriptedLog();
  const events: string[] = [];
  const clock = { nowMs: 0 };
  const stage = new WriteStage(
    log,
    {
      onNoSpace: () => events.push("full"),
      onSpaceReturned: () => events.push("space"),
      onFailed: (error) => events.push(error.message),
    },
    { nowMs: () => clock.nowMs },
  );
  stage.listener = { onPersisted: (io) => events.push(`persisted ${io.sequence}`) };
  const submit = (sequence: number) =>
    stage.submit({
      io: { term: 1, sequence },
      hardState: null,
      reset: null,
      truncateFrom: 0,
      batches: [],
    });
  return { log, events, stage, submit, clock };
}

describe("write stage", () => {
  test("does not report a write as durable whose rejection overtakes an earlier write", () => {
    const { log, events, stage, submit } = setUp();
    submit(1);
    submit(2);
    log.queued.pop()?.done(NO_SPACE);
    log.complete(null);
    assert.deepEqual(events, ["full", "persisted 1"]);
    stage.retry();
    assert.deepEqual(log.sequences(), [2]);
  });

  test("reports writes in order", () => {
    const { log, events, submit } = setUp();
    submit(1);
    submit(2);
    assert.deepEqual(log.sequences(), [1, 2]);
    log.complete(null);
    assert.deepEqual(events, ["persisted 1", "persisted 2"]);
  });

  test("retries rejected writes in order, before later ones", () => {
    const { log, events, stage, submit } = setUp();
    submit(1);
    submit(2);
    log.queued.shift()?.done(NO_SPACE);
    submit(3);
    stage.retry();
    assert.deepEqual(log.sequences(), [2], "no retry while a write is pending");
    log.complete(NO_SPACE);
    submit(4);
    assert.ok(stage.isFull);
    assert.deepEqual(log.sequences(), []);
    stage.retry();
    assert.deepEqual(log.sequences(), [1, 2, 3, 4]);
    log.complete(NO_SPACE);
    stage.retry();
    log.complete(null);
    assert.deepEqual(events, [
      "full",
      "space",
      "persisted 1",
      "persisted 2",
      "persisted 3",
      "persisted 4",
    ]);
    assert.equal(stage.isFull, false);
  });

  test("any other error is final", () => {
    const { log, events, stage, submit } = setUp();
    submit(1);
    submit(2);
    log.complete(new Error("sync failed"));
    submit(3);
    stage.retry();
    assert.deepEqual(log.sequences(), []);
    assert.deepEqual(events, ["sync failed"]);
  });

  test("reports write latency, including that of a stalled write", () => {
    const { log, stage, submit, clock } = setUp();
    assert.equal(stage.writeMs(), 0);
    clock.nowMs = 5000;
    submit(1);
    clock.nowMs += 40;
    log.complete(null);
    assert.equal(stage.writeMs(), 40);
    submit(2);
    clock.nowMs += 7000;
    assert.equal(stage.writeMs(), 7000);
    log.complete(null);
    clock.nowMs += 20_000;
    assert.equal(stage.writeMs(), 0);
  });
});

test("writes keep their order when recording a feature level fails before an earlier write does", async () => {
  const { log, events, stage, submit } = setUp();
  let outcome = (): Promise<void> => Promise.reject(NO_SPACE);
  Object.assign(log, { raiseLevel: () => outcome() });
  submit(1);
  stage.level = 1;
  submit(2);
  submit(3);
  await Promise.resolve();
  assert.deepEqual([log.sequences(), events], [[1], ["full"]]);
  log.complete(NO_SPACE);
  outcome = () => Promise.resolve();
  stage.retry();
  assert.deepEqual(log.sequences(), []);
  await Promise.resolve();
  assert.deepEqual(log.sequences(), [1, 2, 3]);
  log.complete(null);
  assert.deepEqual(events, ["full", "space", "persisted 1", "persisted 2", "persisted 3"]);
});

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { DeadlineWheel } from "../util/deadline-wheel.ts";
import { Liveness } from "./liveness.ts";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setImmediate", "performance"] });
});

afterEach(() => {
  vi.useRealTimers();
});

interface Watched {
  readonly liveness: Liveness;
  /** When pings were sent and when the peer timed out, in milliseconds since the start. */
  readonly pingsMs: number[];
  readonly givenUpMs: number[];
  /** The peer's read progress, and when it was dropped for not reading. */
  readonly reading: { isWaiting: boolean; writesDone: number; unwrittenBytes: number };
  readonly stuckMs: number[];
}

function watch(): Watched {
  const startMs = performance.now();
  const pingsMs: number[] = [];
  const givenUpMs: number[] = [];
  const stuckMs: number[] = [];
  const reading = { isWaiting: false, writesDone: 0, unwrittenBytes: 0 };
  const liveness = new Liveness(
    new DeadlineWheel(),
    { pingIntervalMs: 1000, peerTimeoutMs: 3500 },
    () => {
      pingsMs.push(performance.now() - startMs);
      reading.writesDone += reading.isWaiting ? 0 : 1;
    },
    () => givenUpMs.push(performance.now() - startMs),
    reading,
    () => stuckMs.push(performance.now() - startMs),
  );
  return { liveness, pingsMs, givenUpMs, reading, stuckMs };
}

/** Rounds down to half seconds, because each wait may take two extra ticks of the wheel. */
function rounded(times: readonly number[]): number[] {
  return times.map((ms) => Math.floor(ms / 500) * 500);
}

test("pings a silent peer, and drops it after the timeout", () => {
  const { pingsMs, givenUpMs } = watch();
  vi.advanceTimersByTime(10_000);
  expect(rounded(pingsMs)).toEqual([1000, 2000, 3000]);
  expect(rounded(givenUpMs)).toEqual([3500]);
});

test("does not ping while data flows in both directions", () => {
  const { liveness, pingsMs, givenUpMs, reading } = watch();
  for (let elapsed = 0; elapsed < 10_000; elapsed += 500) {
    vi.advanceTimersByTime(500);
    liveness.onChunk(16, true, performance.now());
    reading.writesDone++;
  }
  expect([pingsMs, givenUpMs]).toEqual([[], []]);
});

test("pings a peer that sends while this side has nothing to send", () => {
  const { liveness, pingsMs } = watch();
  for (let elapsed = 0; elapsed < 3500; elapsed += 500) {
    vi.advanceTimersByTime(500);
    liveness.onChunk(65_536, false, performance.now());
  }
  expect(pingsMs.length).toBeGreaterThanOrEqual(2);
});

test("keeps a peer while it slowly reads a long write, and drops it when it stops", () => {
  const { liveness, givenUpMs, stuckMs, reading } = watch();
  reading.isWaiting = true;
  reading.unwrittenBytes = 16_000_000;
  for (let second = 0; second < 15; second++) {
    vi.advanceTimersByTime(1000);
    reading.unwrittenBytes -= 1_000_000;
  }
  expect([givenUpMs, stuckMs]).toEqual([[], []]);
  vi.advanceTimersByTime(6000);
  expect(givenUpMs).toHaveLength(1);
  liveness.stop();
});

test("does not count a write that the kernel only buffered as peer activity", () => {
  const { givenUpMs, reading } = watch();
  for (let second = 0; second < 6; second++) {
    vi.advanceTimersByTime(1000);
    reading.writesDone++;
  }
  expect(givenUpMs).toHaveLength(1);
});

test("restarts the timeout on any peer activity", () => {
  const { liveness, pingsMs, givenUpMs } = watch();
  vi.advanceTimersByTime(3400);
  liveness.onChunk(16, true, performance.now());
  vi.advanceTimersByTime(3300);
  expect(givenUpMs).toEqual([]);
  vi.advanceTimersByTime(1000);
  expect(rounded(givenUpMs)).toEqual([7000]);
  expect(pingsMs.length).toBe(6);
});

test("counts a substantial part of a frame as activity, but not single bytes", () => {
  const { liveness, givenUpMs } = watch();
  for (let elapsed = 0; elapsed < 10_000; elapsed += 500) {
    vi.advanceTimersByTime(500);
    liveness.onChunk(1000, false, performance.now());
  }
  expect(givenUpMs).toEqual([]);
  for (let elapsed = 0; elapsed < 10_000; elapsed += 500) {
    vi.advanceTimersByTime(500);
    liveness.onChunk(1, false, performance.now());
  }
  expect(givenUpMs).toHaveLength(1);
});

test("gives a peer time to respond after this process was paused", () => {
  const { liveness, givenUpMs, pingsMs } = watch();
  let pausedMs = 0;
  const real = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => real() + pausedMs);
  vi.advanceTimersByTime(500);
  pausedMs = 60_000;
  vi.advanceTimersByTime(1000);
  expect(pingsMs).toHaveLength(1);
  liveness.onChunk(16, true, performance.now());
  vi.advanceTimersByTime(900);
  expect(givenUpMs).toEqual([]);
});

test("sends no pings after stop", () => {
  const { liveness, pingsMs } = watch();
  liveness.stop();
  vi.advanceTimersByTime(10_000);
  expect(pingsMs).toEqual([]);
});

test("drops a peer that sends but never reads, and keeps one that reads occasionally", () => {
  const { liveness, givenUpMs, reading, stuckMs } = watch();
  reading.isWaiting = true;
  for (let second = 0; second < 30; second++) {
    vi.advanceTimersByTime(1000);
    liveness.onChunk(16, true, performance.now());
    if (second % 5 === 0) {
      reading.writesDone++;
    }
  }
  expect(stuckMs).toEqual([]);
  const readMs = 26_000;
  for (let second = 30; second < 60 && stuckMs.length === 0; second++) {
    vi.advanceTimersByTime(1000);
    liveness.onChunk(16, true, performance.now());
  }
  expect(stuckMs).toHaveLength(1);
  expect(stuckMs[0]).toBeGreaterThanOrEqual(readMs + 7000);
  expect(stuckMs[0]).toBeLessThan(readMs + 10_000);
  expect(givenUpMs).toEqual([]);
});

import { expect, test } from "vitest";
import { VirtualClock } from "@dt/fiber";
import { Ticker } from "./ticker.ts";

class Counted {
  tickMs = 50;
  ticks = 0;
  restMs = 0;

  onTick(nowMs: number): number {
    this.ticks++;
    return this.restMs === 0 ? 0 : nowMs + this.restMs;
  }
}

function manyGroups() {
  const clock = new VirtualClock();
  const ticker = new Ticker(clock);
  const groups = Array.from({ length: 1000 }, () => new Counted());
  groups.forEach((group) => ticker.add(group));
  return { clock, ticker, groups };
}

test("a thousand groups share one timer, which is cleared when they are removed", () => {
  const { clock, ticker, groups } = manyGroups();
  expect(clock.pendingTimerCount).toBe(1);
  clock.advance(500);
  expect(new Set(groups.map(({ ticks }) => ticks))).toEqual(new Set([10]));
  groups.forEach((group) => ticker.remove(group));
  expect(clock.pendingTimerCount).toBe(0);
  clock.advance(500);
  expect(groups[0]?.ticks).toBe(10);
});

test("input that arrives when a tick is due is handled before the tick", () => {
  const { clock, groups } = manyGroups();
  let ticksBefore: number | undefined;
  clock.setTimer(clock.nowMs() + 50, () => (ticksBefore = groups[0]?.ticks));
  clock.advance(50);
  expect([ticksBefore, groups[0]?.ticks]).toEqual([0, 1]);
});

test("a group whose tick interval changes continues with the new interval", () => {
  const { clock, groups } = manyGroups();
  const [changed, other] = groups as [Counted, Counted];
  changed.tickMs = 10;
  clock.advance(550);
  expect([changed.ticks, other.ticks]).toEqual([50, 11]);
});

test("an idle group gets no ticks until it is due or added again", () => {
  const { clock, ticker, groups } = manyGroups();
  const [resting, other] = groups as [Counted, Counted];
  resting.restMs = 300;
  clock.advance(700);
  expect([resting.ticks, other.ticks]).toEqual([3, 14]);
  ticker.add(resting);
  clock.advance(50);
  expect(resting.ticks).toBe(4);
});

import { expect, onTestFinished, test, vi } from "vitest";
import type { Report } from "./audit-record.ts";
import { ActionParts, FloodLimit } from "./report-filters.ts";

function reportOf(detail: string): Report {
  return { user: "ann", address: "", action: "queue", target: "mail", detail, outcome: "ok" };
}

test("an action on several partitions counts once, and its repetition counts again", () => {
  const parts = new ActionParts();
  const firsts = ["pause 1", "pause 2", "pause 2", "pause 1", "resume 3", "pause 3"].map((line) =>
    parts.isFirst(reportOf(line.slice(0, -2)), Number(line.at(-1))),
  );
  expect(firsts).toEqual([true, false, true, false, true, true]);
});

test("a flood gets one record a minute, which counts the others", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const details: string[] = [];
  const limit = new FloodLimit(({ detail }) => details.push(detail));
  for (let minute = 0; minute < 3; minute++) {
    for (let at = 0; at < 1000; at++) {
      limit.add(reportOf("one"));
    }
    vi.advanceTimersByTime(60_000);
  }
  const counts = details.slice(300).map((detail) => Number.parseInt(detail));
  expect(counts).toEqual([700, 1000, 1000]);
});

import { expect, onTestFinished, test, vi } from "vitest";
import { RepeatLog } from "./repeat-log.ts";

function open(): { log: RepeatLog; lines: object[] } {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: object[] = [];
  const write = (facts: object, message: string): void => void lines.push({ ...facts, message });
  return { log: new RepeatLog(write, { message: "failed", maxKinds: 2 }), lines };
}

test("logs the first event of each host, and counts the others until the window ends", () => {
  const { log, lines } = open();
  for (const address of ["10.0.0.1:1", "10.0.0.1:2", "10.0.0.2:1", "10.0.0.1:3", "10.0.0.3:1"]) {
    log.note("reset", { address });
  }
  expect(lines).toHaveLength(2);
  vi.advanceTimersByTime(60_000);
  log.note("reset", { address: "10.0.0.1:4" });
  expect(lines).toEqual([
    { address: "10.0.0.1:1", message: "failed" },
    { address: "10.0.0.2:1", message: "failed" },
    { address: "10.0.0.1:1", repeats: 2, message: "failed repeatedly" },
    { address: "10.0.0.3:1", calls: 1, message: "failed: further cases were not logged" },
    { address: "10.0.0.1:4", message: "failed" },
  ]);
});

test("cuts long text from a client", () => {
  const { log, lines } = open();
  log.note("denied", { address: "10.0.0.1:1", key: "k".repeat(1 << 20) });
  expect(JSON.stringify(lines).length).toBeLessThan(1000);
});

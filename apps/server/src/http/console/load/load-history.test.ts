import { KvCommand } from "@dt/kv";
import { Status, type IncomingRequest } from "@dt/rpc";
import { expect, test, vi } from "vitest";
import { LoadHistory } from "./load-history.ts";

test("the history continues after a clock that was ahead is corrected", () => {
  vi.useFakeTimers({ now: 10_000_000 });
  try {
    const history = new LoadHistory();
    const request = { command: KvCommand.get } as IncomingRequest;
    const work = (): number[] => {
      history.onAnswer(request, Status.ok, null, 1);
      vi.advanceTimersByTime(5000);
      return history.after(0).map(({ slot }) => slot);
    };
    expect(work()).toEqual([2000]);
    vi.setSystemTime(10_005_000 + 1_800_000);
    work();
    const last = work().at(-1) ?? 0;
    expect(last).toBeGreaterThan(2300);
    vi.setSystemTime(10_015_000);
    work();
    const slots = work();
    expect(slots.length).toBeGreaterThan(1);
    expect(slots.every((slot) => slot < 2010)).toBe(true);
    expect(history.after(last)).toEqual(history.after(0));
    history.close();
  } finally {
    vi.useRealTimers();
  }
});

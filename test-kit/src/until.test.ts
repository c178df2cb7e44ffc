import { expect, onTestFinished, test, vi } from "vitest";
import { until } from "./until.ts";

test("resolves with the first value that is not false, null or undefined", async () => {
  const values = [false, null, undefined, 0, 1];
  expect(await until(async () => values.shift())).toBe(0);
});

test("names the subject at the deadline, and stops probing", async () => {
  let probes = 0;
  const waiting = until(
    () => `probe ${probes + 1}`,
    () => ++probes < 0,
    30,
  );
  await expect(waiting).rejects.toThrow(/^timed out after 30 ms waiting for: probe \d+$/u);
  const before = probes;
  await expect(until("nothing", () => false, 60)).rejects.toThrow("waiting for: nothing");
  expect(probes).toBe(before);
});

test("rejects at the deadline although the probe hangs and the timers are fake", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  await expect(until("a response", () => new Promise(() => {}), 10)).rejects.toThrow("timed out");
});

test("rejects with the error of the probe", async () => {
  const error = new Error("broken");
  await expect(until(() => Promise.reject(error))).rejects.toBe(error);
});

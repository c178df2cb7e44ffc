import { expect, test } from "vitest";
import { retryUntil } from "./retry-until.ts";

const FOREVER = { timeoutMs: Infinity, pauseMs: 0 };

test("retries until the result is final", async () => {
  let attempts = 0;
  expect(await retryUntil(() => ++attempts, { ...FOREVER, isDone: (n) => n === 3 })).toBe(3);
});

test("retries after a retryable error and rethrows any other", async () => {
  const errors = [new RangeError("early"), new RangeError("early"), new TypeError("final")];
  const attempt = () => Promise.reject(errors.shift());
  const isRetryable = (error: unknown) => error instanceof RangeError;
  await expect(retryUntil(attempt, { ...FOREVER, isRetryable })).rejects.toThrow("final");
});

test("settles with the outcome of the last attempt at the timeout", async () => {
  const options = { timeoutMs: 0, isDone: () => false, isRetryable: () => true };
  expect(await retryUntil(() => "last", options)).toBe("last");
  await expect(retryUntil(() => Promise.reject(new Error("last")), options)).rejects.toThrow(
    "last",
  );
});

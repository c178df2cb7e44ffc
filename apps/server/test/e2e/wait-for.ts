import { setTimeout as delay } from "node:timers/promises";

const PAUSE_MS = 20;
/** Generous, because the machine may stall. */
export const TIMEOUT_MS = 60_000;

/** Polls `probe` and resolves with its first non-null value. */
export async function waitFor<T>(
  what: string,
  probe: () => Promise<T | null> | T | null,
  timeoutMs = TIMEOUT_MS,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const value = await probe();
    if (value !== null) {
      return value;
    }
    if (performance.now() > deadline) {
      throw new Error(`timed out after ${timeoutMs} ms waiting for: ${what}`);
    }
    await delay(PAUSE_MS);
  }
}

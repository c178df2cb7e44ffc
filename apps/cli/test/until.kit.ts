import { setTimeout as delay } from "node:timers/promises";

export const PATIENCE_MS = 60_000;
const PAUSE_MS = 20;

/** Polls `probe` until it returns something other than null or false. */
export async function until<T>(
  what: string | (() => string),
  probe: () => T | null | false | Promise<T | null | false>,
): Promise<T> {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    const value = await probe();
    if (value !== null && value !== false) {
      return value;
    }
    if (performance.now() > deadline) {
      throw new Error(
        `timed out after ${PATIENCE_MS} ms waiting for: ${typeof what === "string" ? what : what()}`,
      );
    }
    await delay(PAUSE_MS);
  }
}

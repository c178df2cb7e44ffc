import { setTimeout as sleep } from "node:timers/promises";
import { errorCode } from "./error-code.ts";

/** A cluster with nodes of an earlier version accepts cluster metadata only after its feature level has risen. */
const TOO_EARLY: ReadonlySet<string> = new Set(["DT_KV_UNKNOWN_COMMAND", "DT_RAFT_ENTRY_UNKNOWN"]);
const PAUSE_MS = 100;

/** Repeats a write to the directory until the cluster takes such, or the time is over. */
export async function whenKnown<T>(timeoutMs: number, write: () => Promise<T>): Promise<T> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!TOO_EARLY.has(errorCode(error)) || performance.now() + PAUSE_MS > endMs) {
        throw error;
      }
      await sleep(PAUSE_MS);
    }
  }
}

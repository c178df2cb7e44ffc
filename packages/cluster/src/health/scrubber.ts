import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "@dt/codec/internal";
import type { Logger, RaftServer } from "@dt/raft";

/** The pauses before the first pass and between passes. */
const START_MS = 10_000;
const PAUSE_MS = 600_000;
/** The scrubber pauses after this many bytes. Opening the files of a group counts as much. */
const STEP_BYTES = 256 << 10;
/** While the event loop's utilization exceeds `BUSY`, the rate is divided by `BUSY_SLOWDOWN`. */
const BUSY = 0.5;
const BUSY_SLOWDOWN = 4;

/** Reads the logs and snapshots of all replicas in the background, so that corruption is found while other copies are intact. */
export class Scrubber {
  /** When the last full pass ended, in Unix milliseconds; 0 if none has since the start. */
  completedMs = 0;
  readonly #closing = new AbortController();
  readonly #running: Promise<void> | null;

  /** A rate of 0 disables it. */
  constructor(raft: RaftServer, bytesPerSecond: number, logger: Logger) {
    // It rejects only when it is closed.
    this.#running =
      bytesPerSecond > 0 ? this.#run(raft, bytesPerSecond, logger).catch(ignore) : null;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
  }

  async #run(raft: RaftServer, bytesPerSecond: number, logger: Logger): Promise<never> {
    const { signal } = this.#closing;
    const pause = (ms: number): Promise<void> => sleep(ms, undefined, { signal, ref: false });
    const pace = async (ms: number): Promise<void> => {
      const before = performance.eventLoopUtilization();
      await pause(ms);
      if (performance.eventLoopUtilization(before).utilization > BUSY) {
        await pause((BUSY_SLOWDOWN - 1) * ms);
      }
    };
    // A function of its own, so that the pause keeps no deleted group in memory.
    const pass = async (): Promise<void> => {
      let isFull = true;
      const ids = raft.groups().map(({ groupId }) => groupId);
      // A node that restarts before it completes a pass must not always check the same groups.
      ids.push(...ids.splice(0, Math.floor(Math.random() * ids.length)));
      for (const groupId of ids) {
        const group = raft.group(groupId);
        let bytes = STEP_BYTES;
        try {
          for await (const read of group?.scrub() ?? []) {
            bytes += read;
            if (bytes >= STEP_BYTES) {
              await pace((1000 * bytes) / bytesPerSecond);
              bytes = 0;
            }
          }
        } catch (err) {
          signal.throwIfAborted();
          if (group?.stopped === null) {
            isFull = false;
            logger.error({ groupId, err }, "failed to scrub a replica");
          }
        }
      }
      this.completedMs = isFull ? Date.now() : this.completedMs;
    };
    for (await pause(START_MS); ; await pause(PAUSE_MS)) {
      await pass();
    }
  }
}

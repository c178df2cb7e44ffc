// Node.js runs file operations, hashing and compression on one thread pool, in the order of their calls.
import { randomBytes } from "node:crypto";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers";
import { Semaphore } from "./semaphore.ts";

const THREADS = Math.max(1, Number.parseInt(process.env["UV_THREADPOOL_SIZE"] ?? "4", 10) || 1);
/** One thread is enough for small flushes, because they share the journal's write. */
const MIN_BACKGROUND = Math.max(1, THREADS - 1);
const MAX_BACKGROUND = 16 * THREADS;
/** An operation was limited by the disk if the event loop was idle for this long in the meantime. */
const SLOW_MS = 2;

const background = new Semaphore(MIN_BACKGROUND);

/**
 * Runs a file operation that must not delay flushes. While the disk limits such operations, they leave a thread free.
 * Each sync that the event loop did not wait for raises the limit. Otherwise a busy loop would complete only three
 * operations per turn, however fast the disk is. `work` must not wait for another background operation to start.
 */
export function runInBackground<T>(work: () => Promise<T>, isSync: boolean): Promise<T> {
  return background.run(async () => {
    const idleMs = performance.nodeTiming.idleTime;
    const result = await work();
    if (performance.nodeTiming.idleTime - idleMs >= SLOW_MS) {
      background.limit = MIN_BACKGROUND;
    } else if (isSync) {
      background.limit = Math.min(MAX_BACKGROUND, background.limit + 1 / THREADS);
    }
    return result;
  });
}

const PROBE_DELAY_MS = 250;
const BUSY_MS = 500;
/** Other threads were computing if they used this much CPU time, and this share of a core. */
const BUSY_CPU_MS = 200;
const BUSY_CORES = 0.05;

/** Stays true after the warning. */
let isWatching = false;

/** Call it for each write. Warns once if computations occupy the pool. Nothing runs while nothing is written. */
export function watchThreadPool(): void {
  // Bun lacks `threadCpuUsage`.
  if (!isWatching && "threadCpuUsage" in process) {
    isWatching = true;
    setTimeout(probe, PROBE_DELAY_MS).unref();
  }
}

/**
 * Times a job that needs a thread but no disk. Only the event loop's idle time counts, which excludes a busy loop.
 * Threads that wait for a slow disk use no CPU time, and neither does a paused process.
 */
function probe(): void {
  const loopBefore = performance.eventLoopUtilization();
  const cpuBefore = process.cpuUsage();
  // The loop's `active` time is too high on an overloaded machine, because it includes the wait for a core.
  const ownBefore = process.threadCpuUsage();
  randomBytes(1, () => {
    const { idle, active } = performance.eventLoopUtilization(loopBefore);
    const ownMs = process.threadCpuUsage(ownBefore).user / 1000;
    const otherThreadsMs = process.cpuUsage(cpuBefore).user / 1000 - ownMs;
    if (idle < BUSY_MS || otherThreadsMs < Math.max(BUSY_CPU_MS, BUSY_CORES * idle)) {
      isWatching = false;
      return;
    }
    process.emitWarning(
      `Node's thread pool had no free thread for dt's disk writes for ${Math.round(idle + active)} ms. ` +
        "Run fewer hashing or compression jobs at a time, or start the process with " +
        `UV_THREADPOOL_SIZE set to their number plus 4 (now ${THREADS}).`,
      "StorageWarning",
    );
  });
}

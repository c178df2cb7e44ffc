import { RaftError } from "@dt/raft";
import { memoryBudget } from "@dt/rpc";
import { SLICE_BYTES, type Slices } from "../batch/slices.ts";

/** The work that all partitions together may do in one turn of the event loop, in bytes processed. */
const TURN_BYTES = 2 << 20;
/** A request that waits for memory may hold some too, so the wait is limited. */
const RESERVE_MS = 2000;

let spentBytes = 0;
const waiting = new Set<{ readonly bytes: number; readonly resolve: () => void }>();

/** Resolves when there is time for `bytes` of work: now, or in a later turn of the event loop. Callers are served in order. */
export async function pace(bytes: number): Promise<void> {
  if (waiting.size === 0 && spentBytes < TURN_BYTES) {
    spentBytes += bytes;
    return;
  }
  if (waiting.size === 0) {
    setImmediate(nextTurn);
  }
  await new Promise<void>((resolve) => void waiting.add({ bytes, resolve }));
}

function nextTurn(): void {
  spentBytes = 0;
  for (const waiter of waiting) {
    if (spentBytes >= TURN_BYTES) {
      setImmediate(nextTurn);
      return;
    }
    waiting.delete(waiter);
    spentBytes += waiter.bytes;
    waiter.resolve();
  }
}

/** Runs the slices of work on `bytes` of data, with pauses for other requests. */
export async function runPaced<T>(slices: Slices<T>, bytes: number): Promise<T> {
  for (;;) {
    await pace(Math.min(bytes, SLICE_BYTES));
    const step = slices.next();
    if (step.done === true) {
      return step.value;
    }
  }
}

/** The error for a request that finds the memory budget exhausted. Clients retry it. */
export function overBudget(): RaftError {
  const cause = new Error("the node's memory budget is exhausted");
  return new RaftError({ code: "DT_RAFT_NOT_READY" }, { cause });
}

/** Reserves memory for reading the log, which the caller must release. Rejects with `overBudget()` after a short wait. */
export async function reserve(use: "rpc" | "responses", bytes: number): Promise<void> {
  if (memoryBudget.tryReserve(use, bytes)) {
    return;
  }
  await new Promise<void>((resolve, reject) => {
    const cancel = memoryBudget.wait(use, bytes, () => {
      clearTimeout(timer);
      resolve();
    });
    const timer = setTimeout(() => {
      cancel();
      reject(overBudget());
    }, RESERVE_MS);
  });
}

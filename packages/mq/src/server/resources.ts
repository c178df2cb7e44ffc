import { RaftError } from "@dt/raft";
import { pace as paceStep, Reservation } from "@dt/rpc/internal";
import { SLICE_BYTES, type Slices } from "../batch/slices.ts";

/** The bytes of records that one microsecond processes. */
const BYTES_PER_US = 128;
/** A request that waits for memory may hold some too, so the wait is short. */
export const RESERVE_MS = 2000;

/** Returns null if there is time for `bytes` of work now, or else a promise for its turn. */
export function pace(bytes: number): Promise<void> | null {
  return paceStep(bytes / BYTES_PER_US);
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

/** Reserves memory for reading the log. Rejects with `overBudget()` after a short wait. */
export async function reserve(
  bytes: number,
  memory: Reservation = new Reservation("responses", RESERVE_MS),
): Promise<Reservation> {
  if (!(await memory.grow(bytes))) {
    throw overBudget();
  }
  return memory;
}

import { active } from "./context-switch.ts";
import type { SimProcess } from "./sim-process.ts";

/** The process whose code is running, if any. */
export function running(): SimProcess | null {
  return active as SimProcess | null;
}

export function current(): SimProcess {
  if (active === null) {
    throw new Error(
      "this call needs a simulated process; use cluster.program, and inProcess after a wait outside it",
    );
  }
  return active as SimProcess;
}

// All simulated processes share one copy of the code, which V8 then optimizes once. Each has its own module variables.
import type { SimProcess } from "./sim-process.ts";

/** Access to the variables of one module. `instrument` generates it. */
export interface ModuleVariables {
  /** Runs their initializers again. */
  reset(): unknown[];
  /** Null if they are all constant bindings. */
  readonly save: ((values: unknown[]) => void) | null;
  restore(values: unknown[]): void;
}

/** In the order of evaluation. */
export const modules: ModuleVariables[] = [];

/** The process whose code is running. Null while modules load, and in the simulation's own events. */
export let running: SimProcess | null = null;

/** The process whose values are in the variables. */
let resident: SimProcess | null = null;

export function current(): SimProcess {
  if (running === null) {
    throw new Error("this call needs a simulated process; use SimProcess.run");
  }
  return running;
}

export function switchTo(next: SimProcess | null): void {
  running = next;
  if (next === null || next === resident) {
    return;
  }
  resident?.variables.forEach((values, at) => modules[at]?.save?.(values));
  resident = next;
  modules.forEach((module, at) => {
    const values = next.variables[at];
    if (values === undefined) {
      next.variables[at] = module.reset();
    } else {
      module.restore(values);
    }
  });
}

export function systemError(code: string, subject: string): Error {
  return Object.assign(new Error(`${code}: ${subject}`), { code });
}

// All simulated processes share one copy of the code, which V8 then optimizes once. Each has its own module variables.

/** A simulated process. */
interface Owner {
  readonly variables: unknown[][];
}

/** This module loads before the timers are replaced. */
export const realImmediate: typeof setImmediate = setImmediate;

/** Access to the variables of one module. `instrument` generates it. */
interface ModuleVariables {
  /** Runs their initializers again. */
  reset(): unknown[];
  /** Null if they are all constant bindings. */
  readonly save: ((values: unknown[]) => void) | null;
  restore(values: unknown[]): void;
}

/** In the order of evaluation. The code that `instrument` generates adds to it. @public */
export const modules: ModuleVariables[] = [];

/** The process whose code is running. Null while modules load, and in the simulation's own events. */
export let active: Owner | null = null;

/** The process whose values are in the variables. */
let resident: Owner | null = null;

export function switchTo(next: Owner | null): void {
  active = next;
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

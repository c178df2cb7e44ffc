import type { Focus } from "@dt/raft/testing";
import type { Patch } from "./patch.ts";

/** A known Raft bug, expressed as patches to the built code of this implementation. */
export interface HistoricalBug {
  readonly id: string;
  readonly what: string;
  readonly patches: readonly Patch[];
  /** The simulation to run: bare cores, complete groups, groups with snapshots, or groups with all features. */
  readonly runs: "core" | "group" | "snapshots" | "mix";
  /** The focus of every run in the guided search; null if the simulation has no focuses. */
  readonly focus: Focus | null;
  /** See `RunOptions.hints`. */
  readonly hints?: boolean;
  /** The number of seeds within which the search must find the bug. */
  readonly budget: number;
  /** A seed that found the bug in a guided search. `npm test` starts there. */
  readonly seed: number;
}

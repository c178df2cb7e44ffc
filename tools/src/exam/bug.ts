import type { Focus } from "@dt/raft/testing";

/** One change of the built code. */
export interface Patch {
  /** Below `dist/src` of the package. */
  readonly file: string;
  /** Stands in the file exactly once. */
  readonly find: string;
  readonly replace: string;
}

/** A mistake that other implementations made, as a change of the built code of this one. */
export interface HistoricalBug {
  readonly id: string;
  readonly what: string;
  readonly patches: readonly Patch[];
  /** Bare cores, or whole groups with queues and stages around them, with snapshots or without, or with everything. */
  readonly runs: "core" | "group" | "snapshots" | "mix";
  /** Fault for which the guided search draws every run; null where all runs are alike. */
  readonly focus: Focus | null;
  /** Seeds within which the search must find it. */
  readonly budget: number;
  /** A guided seed that found it; `npm test` searches from here. */
  readonly seed: number;
}

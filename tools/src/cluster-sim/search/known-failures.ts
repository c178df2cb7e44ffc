import type { Failure } from "../runtime/world.ts";
import type { RunResult } from "./simulator.ts";

/** A fault of the product, and how the simulation finds it. */
export interface Finding {
  readonly id: string;
  /** Matches `check: detail`. */
  readonly failure: RegExp;
  /** Matches the story, if other faults can cause the same failure. */
  readonly story?: RegExp;
  /** A search with this focus finds the fault soon after this seed, also after the code has changed. */
  readonly focus: readonly string[];
  readonly seed: number;
}

/** Faults that are not fixed yet. They do not fail a run. After a fix, move the entry to `MUTATIONS`. */
export const KNOWN_FAILURES: readonly Finding[] = [];

export function explains(
  { failure, story }: Finding,
  { check, detail }: Failure,
  result: RunResult,
): boolean {
  return failure.test(`${check}: ${detail}`) && (story?.test(result.story.join("\n")) ?? true);
}

export function newFailures(result: RunResult): Failure[] {
  return result.failures.filter(
    (failure) => !KNOWN_FAILURES.some((known) => explains(known, failure, result)),
  );
}

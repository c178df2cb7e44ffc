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
  /** Null if it is too rare for a search. */
  readonly seed: number | null;
}

/**
 * Faults that are not fixed yet. They do not fail a run. A check must recognize the cause and let the run continue, so that an entry
 * hides as little as possible. After a fix, delete that code, and move the entry to `MUTATIONS`.
 */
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

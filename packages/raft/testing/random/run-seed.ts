import { type MixReport, runMix } from "./run-mix.ts";
import { runRandom, type RunReport } from "./random-run.ts";
import { FOCUSES } from "./run-profile.ts";

/** The focuses of a seed: one fault on bare cores, or "mix" for all features on complete groups. */
export const SEED_FOCUSES = [...FOCUSES, "mix"] as const;
/** One of `SEED_FOCUSES`. */
export type SeedFocus = (typeof SEED_FOCUSES)[number];

/** One in this many consecutive seeds is a mixed run. */
const MIX_EVERY = 10;
/** One in this many mixed runs retains entries. */
const RETENTION_EVERY = 3;

/** The options of `runSeed`. */
export interface SeedOptions {
  /** Default: derived from the seed. */
  readonly focus?: SeedFocus | null;
  /** Receives every line of the trace. */
  readonly onLine?: (line: string) => void;
}

/** Runs one seed. Rejects with a `SimFailure` if a rule was violated or the run did not exercise its focus. */
export async function runSeed(
  seed: number,
  { focus = null, onLine }: SeedOptions = {},
): Promise<RunReport | MixReport> {
  if (focus === "mix" || (focus === null && seed % MIX_EVERY === 0)) {
    return runMix(seed, onLine, seed % RETENTION_EVERY === 0);
  }
  return runRandom(seed, onLine === undefined ? { focus } : { focus, onLine });
}

import type { HistoricalBug } from "./bug.ts";
import { PatchedCopy } from "./patched-copy.ts";

/** The seed whose run exposed a bug. */
export interface Finding {
  readonly seed: number;
  /** The number of seeds tried, including this one. */
  readonly tried: number;
  /** The violated rule and its description. */
  readonly problem: string;
}

/** A "random" search uses all faults. A "guided" one focuses every run on the bug's fault. */
export type SearchKind = "random" | "guided";

/** Runs seeds in order until one fails. Returns null if none does. */
export async function searchFor(
  bug: HistoricalBug,
  kind: SearchKind,
  from = 1,
  count = bug.budget,
): Promise<Finding | null> {
  const copy = new PatchedCopy(bug.patches);
  try {
    const { isRejection, runMix, runRandom, SimGroups } = await copy.load();
    const focus = kind === "guided" ? bug.focus : null;
    for (let seed = from; seed < from + count; seed++) {
      try {
        if (bug.runs === "core") {
          runRandom(seed, { focus, hints: bug.hints });
        } else if (bug.runs === "mix") {
          await runMix(seed);
        } else {
          await new SimGroups(seed, { snapshots: bug.runs === "snapshots" }).play();
        }
      } catch (error) {
        if (!isRejection(error)) {
          const text = error instanceof Error ? error.message : String(error);
          return { seed, tried: seed - from + 1, problem: text.split("\n", 1)[0] ?? "" };
        }
      }
    }
    return null;
  } finally {
    copy.remove();
  }
}

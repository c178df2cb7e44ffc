import { messageOf } from "@dt/codec/internal";
import { isRejection, runSeed, type SeedFocus } from "@dt/raft/testing/internal";

/** A range of seeds and its focus. */
export interface SeedRange {
  readonly from: number;
  readonly count: number;
  readonly focus: SeedFocus | null;
}

export interface SeedFailure {
  readonly seed: number;
  /** The first line of the error, which names the violated invariant. */
  readonly problem: string;
}

/** A worker's result for one range. */
export interface RangeReport {
  readonly done: number;
  /** Number of runs for each focus. */
  readonly byFocus: Readonly<Record<string, number>>;
  readonly steps: number;
  readonly failures: readonly SeedFailure[];
  /** Runs that never hit their target fault. They are not failures, but prove nothing. */
  readonly rejected: readonly SeedFailure[];
}

export async function runRange({ from, count, focus }: SeedRange): Promise<RangeReport> {
  const byFocus: Record<string, number> = {};
  const failures: SeedFailure[] = [];
  const rejected: SeedFailure[] = [];
  let steps = 0;
  for (let seed = from; seed < from + count; seed++) {
    try {
      const report = await runSeed(seed, { focus });
      byFocus[report.focus] = (byFocus[report.focus] ?? 0) + 1;
      steps += report.steps;
    } catch (error) {
      const text = messageOf(error);
      const found = isRejection(error) ? rejected : failures;
      found.push({ seed, problem: text.split("\n", 1)[0] ?? "" });
    }
  }
  return { done: count, byFocus, steps, failures, rejected };
}

// A worker lives as long as its parent, which handles Ctrl-C.
if (process.send !== undefined && process.argv[2] === "sim-worker") {
  process.on("SIGINT", () => undefined);
  process.on("message", (range: SeedRange) => {
    void runRange(range).then((report) => process.send?.(report));
  });
  // Not process.exit: it joins the compiler threads, and one of them may be waiting for this thread to collect garbage.
  process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
}

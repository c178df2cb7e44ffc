import { SimFailure } from "../sim/runtime/sim-failure.ts";
import { SimGroups } from "../group/sim-groups.ts";

/** The counters of one mixed run. */
export interface MixReport {
  readonly seed: number;
  readonly focus: "mix";
  readonly traceHash: string;
  /** The number of events. Each may step several cores. */
  readonly steps: number;
  readonly memberChanges: number;
  readonly transfers: number;
  /** Snapshots restored at startup or received from a leader. */
  readonly restores: number;
  readonly crashes: number;
  readonly diskFailures: number;
  /** Session calls that were proposed more than once. */
  readonly repeated: number;
  /** Responses that returned the stored result of an earlier attempt. */
  readonly remembered: number;
  /** Calls whose session had expired. */
  readonly expired: number;
}

/**
 * Runs complete groups with snapshots, compaction, membership changes, leadership transfers and session
 * retries, under crashes, stalls, partitions and disk failures. Like `runRandom`, it then checks
 * availability, equal states and linearizability. A run is rejected unless it had a membership change,
 * a restored snapshot, a retried call, and a deduplicated or expired call. With `retention`, the logs retain entries and
 * snapshots become corrupt.
 */
export async function runMix(
  seed: number,
  onLine: ((line: string) => void) | null = null,
  retention: boolean = false,
): Promise<MixReport> {
  const groups = new SimGroups(seed, {
    snapshots: true,
    members: true,
    sessions: true,
    retention,
    corruption: retention,
  });
  groups.onLine = onLine;
  try {
    await groups.play();
  } catch (error) {
    const rule = error instanceof SimFailure ? error.rule : "group";
    const detail = error instanceof SimFailure ? error.detail : String(error);
    throw new SimFailure(rule, `${detail}\n${groups.tail()}`, { cause: error });
  }
  const { memberChanges, transfers, restores, crashes, diskFailures, sessions, steps, traceHash } =
    groups;
  const counts = { memberChanges, transfers, restores, crashes, diskFailures, ...sessions };
  return { seed, focus: "mix", traceHash, steps, ...counts };
}

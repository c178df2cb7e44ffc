import { is } from "@dt/codec/internal";
import { KNOWN_LEVEL } from "../entry/level-payload.ts";
import { DEFAULT_CORE_OPTIONS, type CoreOptions } from "../core/options.ts";
import { checker } from "../errors.ts";

/** Timing and limits of one group. All optional; unknown names are refused. */
export interface GroupOptions extends Partial<CoreOptions> {
  /**
   * Milliseconds between looks at the clock. Default 50; at most half of `heartbeatMs`. Where the election timeouts are
   * less than four of them apart, the group looks more often.
   */
  readonly tickMs?: number;
  /** Writes that may wait. Default 50 000. Beyond it a write gets DT_RAFT_PROPOSALS_FULL. */
  readonly maxPendingProposals?: number;
  /** Bytes of the writes that may wait. Default 256 MiB. */
  readonly maxPendingBytes?: number;
  /** Reads that may wait for a confirmation. Default 100 000. */
  readonly maxPendingReads?: number;
  /**
   * Bytes of committed entries that a leader keeps in memory because its own disk has not taken them. Beyond it another
   * voter is to lead, else writes get DT_RAFT_PROPOSALS_FULL. Default 64 MiB.
   */
  readonly maxUnsyncedBytes?: number;
  /** Largest payload of one entry. Default 2 MiB; must fit into a frame and a log segment. */
  readonly maxEntryBytes?: number;
  /** Milliseconds between tries to write when the disk is full. Default 1000. */
  readonly noSpaceRetryMs?: number;
  /** Milliseconds after which a snapshot is taken, when anything was applied. Default 3 600 000. */
  readonly snapshotEveryMs?: number;
  /** Bytes of log after which a snapshot is taken. Default 1 GiB. */
  readonly snapshotEveryBytes?: number;
  /** Entries after which a snapshot is taken. Default 100 000 000. */
  readonly snapshotEveryEntries?: number;
  /** Snapshots kept. Default 2, so that a damaged one has another behind it. */
  readonly snapshotKeep?: number;
  /** Entries kept in the log behind the oldest snapshot, for followers that lag. Default 100 000. */
  readonly snapshotTailEntries?: number;
  /** Fewer of them where they would take more, by the mean size of the entries applied. Default: no limit. */
  readonly snapshotTailBytes?: number;
  /** Bytes of one message of a snapshot transfer. Default 256 KiB; must fit into a frame. */
  readonly snapshotChunkBytes?: number;
  /** Messages of a transfer without an answer. Default 4. */
  readonly snapshotWindowChunks?: number;
  /** A transfer without an answer for this long has failed. Default 3000. */
  readonly snapshotTimeoutMs?: number;
}

export type ResolvedGroupOptions = Readonly<Required<GroupOptions>>;

export const DEFAULT_GROUP_OPTIONS: ResolvedGroupOptions = Object.freeze({
  ...DEFAULT_CORE_OPTIONS,
  maxLevel: KNOWN_LEVEL,
  tickMs: 50,
  maxPendingProposals: 50_000,
  maxPendingBytes: 256 << 20,
  maxPendingReads: 100_000,
  maxUnsyncedBytes: 64 << 20,
  maxEntryBytes: 2 << 20,
  noSpaceRetryMs: 1000,
  snapshotEveryMs: 3_600_000,
  snapshotEveryBytes: 1 << 30,
  snapshotEveryEntries: 100_000_000,
  snapshotKeep: 2,
  snapshotTailEntries: 100_000,
  snapshotTailBytes: Number.MAX_SAFE_INTEGER,
  snapshotChunkBytes: 256 << 10,
  snapshotWindowChunks: 4,
  snapshotTimeoutMs: 3000,
});

/** An option that is not listed is a positive integer. */
const RULES = {
  ...Object.fromEntries(Object.keys(DEFAULT_GROUP_OPTIONS).map((name) => [name, is.integer(1)])),
  preVote: is.boolean,
  checkQuorum: is.boolean,
  leaseReads: is.boolean,
  snapshotTailEntries: is.integer(0),
  snapshotTailBytes: is.integer(0),
  maxLevel: is.integer(0),
  leaseDriftPercent: is.matching(
    "a number of 0 or more and below 100",
    (drift: number) => drift >= 0 && drift < 100,
  ),
};

/** Fills in the defaults and checks ranges and relations; throws DT_RAFT_OPTIONS with every problem. */
export function resolveGroupOptions(input: GroupOptions = {}): ResolvedGroupOptions {
  const options = checker.resolve(input, DEFAULT_GROUP_OPTIONS, RULES);
  checker.reject(conflictsOf(options));
  return options;
}

/**
 * Timeouts fall due at ticks. Where they differ by less than that, two candidates would begin together, and split the votes,
 * again and again.
 */
export function fineTick(options: ResolvedGroupOptions): number {
  const { tickMs, electionTimeoutMinMs, electionTimeoutMaxMs } = options;
  return Math.max(
    1,
    Math.min(tickMs, Math.floor((electionTimeoutMaxMs - electionTimeoutMinMs) / 4)),
  );
}

function conflictsOf(options: ResolvedGroupOptions): string[] {
  const problems: string[] = [];
  if (options.electionTimeoutMinMs < 3 * options.heartbeatMs) {
    problems.push(
      `electionTimeoutMinMs: ${options.electionTimeoutMinMs} is below 3 x heartbeatMs (${options.heartbeatMs})`,
    );
  }
  if (options.electionTimeoutMaxMs <= options.electionTimeoutMinMs) {
    problems.push(
      `electionTimeoutMaxMs: ${options.electionTimeoutMaxMs} is not above electionTimeoutMinMs (${options.electionTimeoutMinMs})`,
    );
  }
  if (options.tickMs * 2 > options.heartbeatMs) {
    problems.push(`tickMs: ${options.tickMs} is over half of heartbeatMs (${options.heartbeatMs})`);
  }
  if (options.windowBytes < options.maxAppendBytes) {
    problems.push(
      `windowBytes: ${options.windowBytes} is below maxAppendBytes (${options.maxAppendBytes})`,
    );
  }
  if (options.maxPendingBytes < options.maxEntryBytes) {
    problems.push(
      `maxPendingBytes: ${options.maxPendingBytes} is below maxEntryBytes (${options.maxEntryBytes})`,
    );
  }
  return problems;
}

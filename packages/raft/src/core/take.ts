import { NONE } from "../entry/short-lists.ts";
import type { CoreState } from "./core-state.ts";
import { flushHeartbeats } from "./replication/leader.ts";
import { type Output, Role, type Write } from "./output.ts";
import { flushAppends, notifyCommit } from "./replication/replication.ts";
import { isRoundDue, noteRound, startRound } from "./read/rounds.ts";

export function hasOutput(s: CoreState): boolean {
  return (
    !s.out.isEmpty ||
    s.isHeartbeatWanted ||
    s.isAppendWanted ||
    isRoundDue(s) ||
    s.commitIndex !== s.reportedCommitIndex ||
    hasUnwritten(s)
  );
}

/** An `Output` that `takeOutput` overwrites. */
export type OutputTarget = { -readonly [Field in keyof Output]: Output[Field] };

export function emptyOutput(): OutputTarget {
  return {
    messages: NONE,
    write: null,
    readGrants: NONE,
    readDrops: NONE,
    proposeDrops: NONE,
    logReads: NONE,
    witnessCalls: NONE,
    snapshots: null,
    answers: NONE,
    roleChange: null,
    leadershipLost: false,
    configuration: null,
    level: null,
    commitIndex: 0,
  };
}

/**
 * Appends and heartbeats are created here rather than in the steps, so that all entries and reads
 * of a turn share messages.
 */
export function takeOutput(s: CoreState, output: OutputTarget): Output {
  if (s.isHeartbeatWanted) {
    flushHeartbeats(s);
    noteRound(s, true);
  } else if (isRoundDue(s)) {
    startRound(s);
  }
  if (s.isAppendWanted) {
    flushAppends(s);
  }
  if (s.role === Role.leader) {
    notifyCommit(s);
  }
  const out = s.out;
  output.messages = out.messages ?? NONE;
  output.write = hasUnwritten(s) ? takeWrite(s) : null;
  output.readGrants = out.readGrants ?? NONE;
  output.readDrops = out.readDrops ?? NONE;
  output.proposeDrops = out.proposeDrops ?? NONE;
  output.logReads = out.logReads ?? NONE;
  output.witnessCalls = out.witnessCalls ?? NONE;
  output.snapshots = out.snapshotWork;
  output.answers = out.answers ?? NONE;
  output.roleChange = out.hasRoleChange
    ? { role: s.role, term: s.term, leaderId: s.leaderId }
    : null;
  output.leadershipLost = out.hasLostLeadership;
  output.configuration = out.hasConfigurationChange ? s.configs.active : null;
  output.level = out.hasLevelChange ? s.levels.level : null;
  output.commitIndex = s.commitIndex;
  out.reset();
  s.reportedCommitIndex = s.commitIndex;
  return output;
}

function hasUnwritten(s: CoreState): boolean {
  return s.writes.isHardStateDirty || s.writes.issuedIndex < s.log.lastIndex;
}

/** A commit index that is known only from `HeardCommit.own` must stay revocable, so it is not stored in the hard state. */
function storableCommitIndex({ commitIndex, config: { state } }: CoreState): number {
  return commitIndex === state.heardCommit?.own?.index
    ? Math.min(commitIndex, state.hardState.commitIndex)
    : commitIndex;
}

function takeWrite(s: CoreState): Write {
  const writes = s.writes;
  const isHardStateDirty = writes.isHardStateDirty;
  const truncateFrom = writes.truncateFrom;
  const reset = writes.base;
  const batches = s.log.batchesFrom(reset === null ? writes.issuedIndex + 1 : reset.index + 1);
  // The hard state becomes durable before the truncation. A commit index above the durable part of
  // the current log would mark entries as committed that are about to be truncated.
  const commitIndex =
    reset === null ? Math.min(storableCommitIndex(s), writes.durableIndex) : writes.baseCommitIndex;
  const sequence = writes.issue(s.log.lastIndex);
  return {
    io: { term: s.term, sequence },
    hardState: isHardStateDirty ? { term: s.term, vote: s.vote, commitIndex } : null,
    reset,
    truncateFrom,
    batches,
  };
}

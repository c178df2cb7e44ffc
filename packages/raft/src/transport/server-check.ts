import { is } from "@dt/codec/internal";
import { FIRST_INCARNATION } from "../core/log/log-state.ts";
import { checker } from "../errors.ts";
import type { ResolvedGroupOptions } from "../node/group-options.ts";

const MAX_GROUP_ID = 0xffff_ffff;
/** Headers of a frame and of the message in it, a session's prefix and a snapshot's members, with room to spare. */
export const FRAME_OVERHEAD_BYTES = 4096;

/** Throws DT_RAFT_OPTIONS with what is wrong with the limits of a host's snapshots. */
export function checkSnapshotLimits(limits: {
  readonly maxSnapshotSends?: number;
  readonly maxSnapshotReceives?: number;
}): void {
  const limit = is.optional(is.integer(1));
  checker.check(limits, { maxSnapshotSends: limit, maxSnapshotReceives: limit });
}

/** Throws DT_RAFT_OPTIONS with everything for which a server cannot take part in a group. */
export function checkGroup(
  groupId: number,
  options: ResolvedGroupOptions,
  isTaken: boolean,
  maxFrameBytes: number,
  otherProblems: readonly string[] = [],
  incarnation: number = FIRST_INCARNATION,
): void {
  const problems: string[] = [...otherProblems];
  is.integer(1, MAX_GROUP_ID)(groupId, "groupId", problems);
  is.integer(FIRST_INCARNATION)(incarnation, "incarnation", problems);
  if (isTaken) {
    problems.push(`groupId: ${groupId} is the id of another group`);
  }
  // What does not fit is never heard of by the others, and holds up all that comes behind it.
  for (const name of ["maxEntryBytes", "maxAppendBytes", "snapshotChunkBytes"] as const) {
    if (options[name] + FRAME_OVERHEAD_BYTES > maxFrameBytes) {
      const room = `${options[name]} and ${FRAME_OVERHEAD_BYTES} for headers`;
      problems.push(`${name}: ${room} are over maxFrameBytes (${maxFrameBytes})`);
    }
  }
  checker.reject(problems);
}

/** Throws DT_RAFT_OPTIONS where a group lacks a part, as one can that a program without types describes. */
export function checkParts(served: unknown): void {
  const needed = Object.entries({ stateMachine: "applyBatch", log: "open" });
  const isThere = ([part, method]: [string, string]): boolean =>
    typeof fieldOf(fieldOf(served, part), method) === "function";
  const missing = needed.filter((each) => !isThere(each));
  checker.reject(missing.map(([part, method]) => `${part}: it has no method ${method}`));
}

/** Throws DT_RAFT_OPTIONS where there is no list of members. */
export function checkMemberList(config: unknown): void {
  const members = fieldOf(config, "members");
  const isList =
    Array.isArray(members) && members.every((each) => fieldOf(each, "nodeId") !== undefined);
  checker.reject(isList ? [] : ["members: no list of { nodeId, host, port }"]);
}

/** Throws DT_RAFT_OPTIONS for a time that is none. */
export function checkDrainTime(drainMs: number): void {
  checker.check({ drainMs }, { drainMs: is.atLeast(0) });
}

function fieldOf(value: unknown, name: string): unknown {
  return (value as Record<string, unknown> | null | undefined)?.[name];
}

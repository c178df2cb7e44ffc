import { is } from "@dt/codec/internal";
import { FIRST_INCARNATION } from "../core/log/log-state.ts";
import { checker } from "../errors.ts";
import type { ResolvedGroupOptions } from "../node/group-options.ts";

const MAX_GROUP_ID = 0xffff_ffff;
/** A generous allowance for the frame and message headers, a session prefix and a snapshot's member list. */
export const FRAME_OVERHEAD_BYTES = 4096;

/** Throws DT_RAFT_OPTIONS if the server's optional settings are invalid. */
export function checkSettings(settings: {
  readonly zone?: unknown;
  readonly leaderPriority?: unknown;
  readonly failoverBehindProxy?: unknown;
  readonly maxSnapshotSends?: number;
  readonly maxSnapshotReceives?: number;
}): void {
  const limit = is.optional(is.integer(1));
  checker.check(settings, {
    zone: is.optional(is.string),
    leaderPriority: is.optional(is.func),
    failoverBehindProxy: is.optional(is.boolean),
    maxSnapshotSends: limit,
    maxSnapshotReceives: limit,
  });
}

/** Throws DT_RAFT_OPTIONS listing every reason why the server cannot host the group. */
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
    problems.push(`groupId: ${groupId} is already in use`);
  }
  // A message that exceeds a frame can never be delivered and would block all later ones.
  for (const name of ["maxEntryBytes", "maxAppendBytes", "snapshotChunkBytes"] as const) {
    if (options[name] + FRAME_OVERHEAD_BYTES > maxFrameBytes) {
      const room = `${options[name]} plus ${FRAME_OVERHEAD_BYTES} for headers`;
      problems.push(`${name}: ${room} exceeds maxFrameBytes (${maxFrameBytes})`);
    }
  }
  checker.reject(problems);
}

/** Throws DT_RAFT_OPTIONS if a group lacks its state machine or log, which an untyped caller can cause. */
export function checkParts(served: unknown): void {
  const needed = Object.entries({ stateMachine: "applyBatch", log: "open" });
  const isThere = ([part, method]: [string, string]): boolean =>
    typeof fieldOf(fieldOf(served, part), method) === "function";
  const missing = needed.filter((each) => !isThere(each));
  checker.reject(missing.map(([part, method]) => `${part}: missing method ${method}`));
}

/** Throws DT_RAFT_OPTIONS unless `members` is a list of members. */
export function checkMemberList(config: unknown): void {
  const members = fieldOf(config, "members");
  const isList =
    Array.isArray(members) && members.every((each) => fieldOf(each, "nodeId") !== undefined);
  checker.reject(isList ? [] : ["members: not an array of { nodeId, host, port }"]);
}

/** Throws DT_RAFT_OPTIONS for an invalid duration. */
export function checkDrainTime(drainMs: number): void {
  checker.check({ drainMs }, { drainMs: is.atLeast(0) });
}

function fieldOf(value: unknown, name: string): unknown {
  return (value as Record<string, unknown> | null | undefined)?.[name];
}

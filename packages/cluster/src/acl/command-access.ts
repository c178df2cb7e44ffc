import type { AuthIdentity } from "@dt/rpc";
import { REPORT_COMMANDS, ACL_COMMANDS } from "../commands.ts";

/** For everybody: what a node says of itself, the sessions of clients, where a group lives, and what somebody may do. */
const STATUS_COMMAND = 30;
const CLIENT_COMMANDS: ReadonlySet<number> = new Set([
  STATUS_COMMAND,
  66,
  67,
  69,
  ...Object.values(ACL_COMMANDS),
]);
const RAFT_COMMANDS = { first: 16, last: 31 } as const;
const ADMINISTRATION = { first: 64, last: 95 } as const;
/** Commands of the directory, and those of them that only read it: get, list, batchGet, watch and range. */
const DIRECTORY = [
  { first: 72, last: 79 },
  { first: 84, last: 87 },
] as const;
const DIRECTORY_READS: ReadonlySet<number> = new Set([73, 75, 78, 84, 86]);

/** Identities as `kind:name`. */
export interface Trusted {
  readonly members: ReadonlySet<string>;
  readonly admins: ReadonlySet<string>;
}

/**
 * Whether somebody may send a command. Some are for administrators, others for them and the members of the cluster; with
 * null for `trusted`, all of these are for everybody who is not anonymous.
 */
export function mayUse(
  { kind, name }: AuthIdentity,
  command: number,
  trusted: Trusted | null,
): boolean {
  if (!isPrivileged(command)) {
    return true;
  }
  if (trusted === null) {
    return kind !== "anonymous";
  }
  const identity = `${kind}:${name}`;
  const isMember = trusted.members.has(identity) && !isForAdmins(command);
  return isMember || trusted.admins.has(identity);
}

/** Members read the directory and follow it; what changes it, and the draining of nodes, is not for them. */
function isForAdmins(command: number): boolean {
  const isOfDirectory = DIRECTORY.some((range) => isWithin(command, range));
  return (isOfDirectory && !DIRECTORY_READS.has(command)) || command === REPORT_COMMANDS.drain;
}

function isPrivileged(command: number): boolean {
  if (CLIENT_COMMANDS.has(command)) {
    return false;
  }
  return isWithin(command, RAFT_COMMANDS) || isWithin(command, ADMINISTRATION);
}

function isWithin(command: number, range: { first: number; last: number }): boolean {
  return command >= range.first && command <= range.last;
}

import { isPrivilegedCommand } from "@dt/raft/internal";
import { ServiceError, Status, type AsyncAuthorize, type AuthIdentity } from "@dt/rpc";
import { REPORT_COMMANDS, ACL_COMMANDS } from "../commands.ts";

/** The ACL service checks its callers itself. */
const OPEN_COMMANDS: ReadonlySet<number> = new Set(Object.values(ACL_COMMANDS));
/** The commands of the cluster metadata. The reads are get, list, batchGet, watch and range. */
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

/** Whether an identity may send a command. Some commands are for administrators, and others also for nodes. */
export function mayUse({ kind, name }: AuthIdentity, command: number, trusted: Trusted): boolean {
  if (!isPrivileged(command)) {
    return true;
  }
  const identity = `${kind}:${name}`;
  const isMember = trusted.members.has(identity) && !isForAdmins(command);
  return isMember || trusted.admins.has(identity);
}

/** Says what a privileged command does, for a denial. */
export function describeCommand(command: number): string {
  if (DIRECTORY.some((range) => isWithin(command, range))) {
    return `${DIRECTORY_READS.has(command) ? "read" : "change"} the cluster metadata`;
  }
  return command === REPORT_COMMANDS.drain ? "drain a node" : "administer the cluster";
}

/** Gives the denials of privileged commands a message that names the user and what it lacks. */
export function explainDenials(authorize: AsyncAuthorize): AsyncAuthorize {
  return (identity, command, groupId, address) => {
    const decision = authorize(identity, command, groupId, address);
    if (decision === false && isPrivileged(command)) {
      const message = `${identity.kind}:${identity.name} is not permitted to ${describeCommand(command)}, which requires a cluster administrator`;
      throw new ServiceError(Status.denied, "DT_RPC_DENIED", message);
    }
    return decision;
  };
}

/** Nodes may read the cluster metadata. Only administrators may change it or drain a node. */
function isForAdmins(command: number): boolean {
  const isOfDirectory = DIRECTORY.some((range) => isWithin(command, range));
  return (isOfDirectory && !DIRECTORY_READS.has(command)) || command === REPORT_COMMANDS.drain;
}

function isPrivileged(command: number): boolean {
  return isPrivilegedCommand(command) && !OPEN_COMMANDS.has(command);
}

function isWithin(command: number, range: { first: number; last: number }): boolean {
  return command >= range.first && command <= range.last;
}

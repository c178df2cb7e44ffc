import { MessageKind } from "../../core/message.ts";

/** This package uses frame commands 16 to 31. The command of a Raft message is 16 plus its kind. */
const FIRST_MESSAGE_COMMAND = 16;

/** Announces a member's address. One-way, node-level. */
export const MEMBER_ADDRESS_COMMAND = 16;
/** Asks a member for the capabilities and the digest of its replica. Group-level, so it can share the number. */
export const INSPECT_COMMAND = 16;
/** The node heartbeat for quiescent groups. One-way, node-level; see node-heartbeat-codec.ts. */
export const NODE_HEARTBEAT_COMMAND = 23;
export const STATUS_COMMAND = 30;
/** Admin requests to a group. */
export const ADMIN_COMMAND = 31;

/** Fetches lost entries from a member. In the admin command range. */
export const FETCH_COMMAND = 64;

/** Takes a snapshot of a group on the receiving node. In the admin command range. */
export const SNAPSHOT_COMMAND = 65;

/** Open a session and make a call in one; see session-commands.ts. */
export const OPEN_SESSION_COMMAND = 66;
export const SESSION_CALL_COMMAND = 67;

/** Asks any node for a group's location; see locate.ts. 68 is the backup command. */
export const LOCATE_COMMAND = 69;

const LAST_ADMIN_COMMAND = 95;
const CLIENT_COMMANDS: ReadonlySet<number> = new Set([
  STATUS_COMMAND,
  OPEN_SESSION_COMMAND,
  SESSION_CALL_COMMAND,
  LOCATE_COMMAND,
]);

/** Whether a command is for replication (16 to 31) or administration (64 to 95), and ordinary clients do not need it. */
export function isPrivilegedCommand(command: number): boolean {
  const isReserved =
    (command >= FIRST_MESSAGE_COMMAND && command <= ADMIN_COMMAND) ||
    (command >= FETCH_COMMAND && command <= LAST_ADMIN_COMMAND);
  return isReserved && !CLIENT_COMMANDS.has(command);
}

export const MESSAGE_KINDS: readonly MessageKind[] = Object.values(MessageKind);

export function messageCommand(kind: MessageKind): number {
  return FIRST_MESSAGE_COMMAND + kind;
}

export function kindOfCommand(command: number): number {
  return command - FIRST_MESSAGE_COMMAND;
}

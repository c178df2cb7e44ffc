import { readUint64 } from "@dt/codec/internal";
import type { Responder } from "@dt/raft";
import type { CommandTable } from "@dt/rpc";
import type { GroupHandle } from "../server/group-handle.ts";
import type { KvStateMachine } from "../state-machine.ts";
import { isDirectoryCommand } from "./numbers.ts";

/** Identifies the member that sent a response and its progress at that time, like etcd's `ResponseHeader`. */
export interface KvHeader {
  readonly clusterId: string;
  readonly memberId: number;
  /** The last revision that the member has applied, or null if the node's version does not report it. */
  readonly revision: number | null;
  /** The raft term, or null if the node's version does not report it. */
  readonly term: number | null;
}

const NOTE_BYTES = 16;

/**
 * Adds `u64 revision · u64 term` to a group's responses when the caller requests it. The other
 * header fields come from the connection.
 */
export function addResponseHeaders(
  table: CommandTable,
  group: GroupHandle,
  stateMachine: KvStateMachine,
): void {
  table.note = (writer, request) => {
    const isDirectory = isDirectoryCommand(request.command);
    writer.u64((isDirectory ? stateMachine.directory : stateMachine.tree).revision);
    writer.u64(group.status?.().term ?? 0);
  };
}

export function headerOf({ clusterId, nodeId: memberId, note }: Responder): KvHeader {
  return note === null || note.length < NOTE_BYTES
    ? { clusterId, memberId, revision: null, term: null }
    : { clusterId, memberId, revision: readUint64(note, 0), term: readUint64(note, 8) };
}

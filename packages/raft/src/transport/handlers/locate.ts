import { decodeMessage, encodeMessage, type ByteWriter } from "@dt/codec";
import type { CommandTable } from "@dt/rpc";
import { MemberSet } from "../../gen/raft.ts";
import type { Member } from "../../node/group-config.ts";
import { LOCATE_COMMAND } from "../wire/commands.ts";

/**
 * Has a node tell clients where a group lives that it does not host itself. `table` is that of group 0; `find` returns
 * the members of a group, and none for one that it does not know. A request is u32 group id, its answer a MemberSet.
 */
export function addLocateCommand(
  table: CommandTable,
  find: (groupId: number) => readonly Member[],
): void {
  table.on(LOCATE_COMMAND, (request, body, start, end) => {
    const groupId = end - start < 4 ? 0 : body.readUInt32BE(start);
    request.reply(encodeMembers, find(groupId));
  });
}

export function encodeGroupId(writer: ByteWriter, groupId: number): void {
  writer.u32(groupId);
}

export function decodeMembers(body: Buffer, start: number, end: number): readonly Member[] {
  return decodeMessage(MemberSet, body, start, end).voters;
}

function encodeMembers(writer: ByteWriter, members: readonly Member[]): void {
  const voters = members.map(({ nodeId, host, port }) => ({ nodeId, host, port }));
  encodeMessage(writer, MemberSet, { voters, observers: [] });
}

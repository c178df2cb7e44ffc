import { decodeMessage, encodeMessage, type ByteWriter } from "@dt/codec";
import { RpcError, ServiceError, Status, type CommandTable } from "@dt/rpc";
import { MemberSet } from "../../gen/raft.ts";
import type { Member } from "../../node/group-config.ts";
import { LOCATE_COMMAND } from "../wire/commands.ts";

const DELETED = "DT_RAFT_GROUP_NOT_FOUND";

/**
 * Lets a node tell clients the location of groups that it does not host. `table` is the command
 * table of group 0. `find` returns a group's members, none if the group is unknown, or null if it is
 * certainly removed. The request is a u32 group id, and the response is a MemberSet.
 */
export function addLocateCommand(
  table: CommandTable,
  find: (groupId: number) => readonly Member[] | null | Promise<readonly Member[] | null>,
): void {
  table.on(LOCATE_COMMAND, async (request, body, start, end) => {
    const groupId = end - start < 4 ? 0 : body.readUInt32BE(start);
    const members = await find(groupId);
    if (members === null) {
      throw new ServiceError(Status.invalid, DELETED, `group ${groupId} was removed`);
    }
    request.reply(encodeMembers, members);
  });
}

export function saysDeleted(error: unknown): boolean {
  return error instanceof RpcError && error.remoteCode === DELETED;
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

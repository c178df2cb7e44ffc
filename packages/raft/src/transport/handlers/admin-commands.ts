import { Status, type CommandTable, type IncomingRequest } from "@dt/rpc";
import { RaftError } from "../../errors.ts";
import type { RaftGroup } from "../../node/raft-group.ts";
import {
  decodeAdminRequest,
  encodeAdminReply,
  type AdminReply,
  type AdminRequest,
  type MemberSet,
} from "../wire/admin-codec.ts";
import { ADMIN_COMMAND } from "../wire/commands.ts";
import { failRequest } from "./request-failure.ts";
import { toGroupStatus } from "../wire/status-codec.ts";
import { nodeIdOf } from "../../core/membership/membership.ts";

const NOTHING: AdminReply = { index: 0, leaderId: 0, status: undefined };
const NO_MEMBERS: MemberSet = { voters: [], observers: [] };

export type MemberChangeHook = (
  request: IncomingRequest,
  next: MemberSet,
) => (work: Promise<unknown>) => void;

export type TransferHook = (request: IncomingRequest, groupId: number, leaderId: number) => void;

/** Adds the admin command to a group's command table. */
export function addAdminCommands(
  table: CommandTable,
  group: RaftGroup<never>,
  onTransferred: TransferHook,
  onChange?: MemberChangeHook,
): void {
  table.on(ADMIN_COMMAND, (request, body, start, end) => {
    let asked: AdminRequest;
    try {
      asked = decodeAdminRequest(body, start, end);
    } catch (error) {
      request.fail(Status.invalid, "DT_RAFT_REQUEST_MALFORMED", String(error));
      return;
    }
    const next = asked.change?.target ?? asked.prepare?.next;
    const follow = next === undefined ? undefined : onChange?.(request, next);
    const work = begin(group, asked);
    if (work === null) {
      request.fail(
        Status.invalid,
        "DT_RAFT_REQUEST_MALFORMED",
        "the admin request contains no known operation",
      );
      return;
    }
    follow?.(work);
    work.then(
      (reply) => {
        if (asked.transfer !== undefined) {
          onTransferred(request, group.groupId, reply.leaderId);
        }
        request.reply(encodeAdminReply, reply);
      },
      (error: unknown) => fail(request, error),
    );
  });
}

function begin(group: RaftGroup<never>, asked: AdminRequest): Promise<AdminReply> | null {
  const { change, prepare, commit, abort, transfer, look } = asked;
  if (change !== undefined) {
    const { force, mayReturn, only, isUndo, timeoutMs } = change;
    const options = { force, mayReturn, only, isUndo, ...(timeoutMs === 0 ? {} : { timeoutMs }) };
    return group.changeMembers(change.target ?? NO_MEMBERS, options).then(() => NOTHING);
  }
  if (prepare !== undefined) {
    const { voters, observers } = prepare.next ?? NO_MEMBERS;
    const step = group.changeConfiguration({
      action: "prepare",
      old: { voters: prepare.oldVoters, observers: prepare.oldObservers },
      next: { voters: voters.map(nodeIdOf), observers: observers.map(nodeIdOf) },
      members: [...voters, ...observers],
      leavesByItself: false,
      isForced: prepare.force,
    });
    return step.then((index) => ({ ...NOTHING, index }));
  }
  if (commit !== undefined) {
    const step = group.changeConfiguration({ action: "commit", ...commit });
    return step.then((index) => ({ ...NOTHING, index }));
  }
  if (abort !== undefined) {
    const step = group.changeConfiguration({ action: "abort", ...abort });
    return step.then((index) => ({ ...NOTHING, index }));
  }
  if (transfer !== undefined) {
    return group.transferLeadership(transfer.to).then((leaderId) => ({ ...NOTHING, leaderId }));
  }
  if (look !== undefined) {
    const status = group.status();
    return status.role === "leader"
      ? Promise.resolve({ ...NOTHING, status: toGroupStatus(status, group.leader()) })
      : Promise.reject(new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: group.leader() }));
  }
  return null;
}

function fail(request: IncomingRequest, error: unknown): void {
  if (error instanceof RaftError) {
    failRequest(request, error);
  } else {
    request.fail(Status.internal, "DT_RAFT_INTERNAL", String(error));
  }
}

import { encodeConfigPayload, type Member } from "@dt/raft";
import { formatAddress } from "@dt/server";
import { InvalidArgumentError } from "commander";
import { parseMember } from "../arguments.ts";

/** `1=host:port,2=host:port`, in the order of the ids. */
export function parseMembers(text: string): readonly Member[] {
  const members = text.split(",").map((each) => parseMember(each.trim()));
  const ids = new Set(members.map(({ nodeId }) => nodeId));
  const addresses = new Set(members.map(formatAddress));
  if (ids.size < members.length || addresses.size < members.length) {
    throw new InvalidArgumentError("An id or an address appears twice.");
  }
  return members.toSorted((a, b) => a.nodeId - b.nodeId);
}

/** As `parseMembers` reads it. */
export function formatMembers(members: readonly Member[]): string {
  return members.map((member) => `${member.nodeId}=${formatAddress(member)}`).join(",");
}

/** The configuration that a new group begins with: all vote, and nobody of the old cluster is in it. */
export function firstConfiguration(members: readonly Member[]): Buffer {
  return encodeConfigPayload({
    members,
    voters: members.map(({ nodeId }) => nodeId),
    observers: [],
    nextVoters: [],
    nextObservers: [],
    prepareIndex: 0,
    leavesByItself: false,
    removed: [],
    isAbort: false,
  });
}

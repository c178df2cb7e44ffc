import { formatAddress } from "@dt/cluster/internal";
import { encodeConfigPayload, type Member } from "@dt/raft";
import { InvalidArgumentError } from "commander";
import { parseMember } from "../arguments.ts";

/** Parses `1=host:port,2=host:port` and sorts the members by id. */
export function parseMembers(text: string): readonly Member[] {
  const members = text.split(",").map((each) => parseMember(each.trim()));
  const ids = new Set(members.map(({ nodeId }) => nodeId));
  const addresses = new Set(members.map(formatAddress));
  if (ids.size < members.length || addresses.size < members.length) {
    throw new InvalidArgumentError("An id or an address appears twice.");
  }
  return members.toSorted((a, b) => a.nodeId - b.nodeId);
}

/** The inverse of `parseMembers`. */
export function formatMembers(members: readonly Member[]): string {
  return members.map((member) => `${member.nodeId}=${formatAddress(member)}`).join(",");
}

/** Returns the initial configuration of a restored group: all members vote, and no old member remains. */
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

import { Status, type PeerInfo, type Rejection } from "@dt/rpc";
import { softwareVersion } from "../../node/software-version.ts";
import { MEMBER_ROLE } from "./membership-check.ts";
import { levelOf } from "./peer-features.ts";

/** The feature level that a group requires of its members. */
export interface NeededLevel {
  readonly groupId: number;
  readonly level: number;
}

/** Rejects a member that does not support the feature level of its groups, because it would diverge. */
export function rejectLevel(peer: PeerInfo, { groupId, level }: NeededLevel): Rejection | null {
  const known = levelOf(peer.capabilities);
  if (peer.role !== MEMBER_ROLE || known >= level) {
    return null;
  }
  const message =
    `group ${groupId} requires feature level ${level}, but node ${peer.nodeId} supports only level ${known}; ` +
    `install version ${softwareVersion()} or later on that node, which keeps its data`;
  return { status: Status.denied, code: "DT_RAFT_LEVEL", message };
}

import { Status, type PeerInfo, type Refusal } from "@dt/rpc";
import { softwareVersion } from "../../node/software-version.ts";
import { MEMBER_ROLE } from "./membership-check.ts";
import { levelOf } from "./peer-features.ts";

/** What a member of a group has to know. */
export interface NeededLevel {
  readonly groupId: number;
  readonly level: number;
}

/** Looks at a member that is welcome otherwise: one that knows less than its groups need would part from the others. */
export function rejectLevel(peer: PeerInfo, { groupId, level }: NeededLevel): Refusal | null {
  const known = levelOf(peer.capabilities);
  if (peer.role !== MEMBER_ROLE || known >= level) {
    return null;
  }
  const message =
    `group ${groupId} works at level ${level}, and node ${peer.nodeId} knows level ${known}: ` +
    `install version ${softwareVersion()} or later on it; its data stays as it is`;
  return { status: Status.denied, code: "DT_RAFT_LEVEL", message };
}

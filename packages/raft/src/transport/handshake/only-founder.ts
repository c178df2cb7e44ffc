// An only initial member cannot tell a lost data directory from a first start. Its cluster must therefore have no other node.
import { addressText } from "../../core/membership/address-text.ts";
import type { Member } from "../../entry/config-payload.ts";
import { RaftError } from "../../errors.ts";
import { isLoopback } from "../loopback.ts";
import type { RaftServerConfig } from "../server-config.ts";

/** Why a group of a server with a data directory must not have another member, if it must not. */
export function growthProblem(
  groupId: number,
  { members, cluster }: RaftServerConfig,
  self: Member,
): string | undefined {
  const decides =
    cluster === undefined || (groupId === cluster.groupId && cluster.hasSeed !== true);
  return members.length === 1 && decides && !isLoopback(self.host)
    ? `node ${self.nodeId} lists only itself as an initial member, so it would found a second cluster if it lost its data; restart it with cluster.join in place of cluster.members (members: [] in a program), its id, listen, and advertise set to ${addressText(self)}`
    : undefined;
}

/** Throws DT_RAFT_INITIAL_MEMBERS if a group has grown although it has a `growthProblem`. */
export function checkNotGrown(
  problem: string | undefined,
  members: readonly Member[],
  { nodeId }: Member,
): void {
  const stored = members.map((member) => member.nodeId);
  if (problem !== undefined && stored.some((id) => id !== nodeId)) {
    const remedy = `The cluster has other nodes, but ${problem}`;
    throw new RaftError({ code: "DT_RAFT_INITIAL_MEMBERS", stored, given: [nodeId], remedy });
  }
}

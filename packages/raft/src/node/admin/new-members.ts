import { type AskedMembers, problemsOf } from "../../core/membership/config-check.ts";
import { isMemberOf } from "../../core/membership/membership.ts";
import type { NodeId } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { RaftError } from "../../errors.ts";
import { softwareVersion } from "../software-version.ts";
import type { RaftTransport } from "../transport.ts";

interface GrowingGroup {
  readonly groupId: number;
  readonly core: RaftCore;
  readonly growthProblem: string | undefined;
}

/**
 * Rejects with DT_RAFT_MEMBERS_INVALID if the group must not grow, and with DT_RAFT_LEVEL if a new node in `asked` does not support
 * the group's feature level. An unreachable node may be added, and is rejected when it connects. Invalid requests are left to the core.
 */
export async function checkNewMembers(
  { groupId, core, growthProblem }: GrowingGroup,
  transport: RaftTransport,
  wanted: AskedMembers,
  asked: readonly NodeId[],
): Promise<void> {
  const { configuration, level, role } = core;
  if (role !== Role.leader || problemsOf(configuration, wanted).length > 0) {
    return;
  }
  const newcomers = wanted.members.filter(
    ({ nodeId }) => asked.includes(nodeId) && !isMemberOf(configuration, nodeId),
  );
  if (growthProblem !== undefined && newcomers.length > 0) {
    throw new RaftError({ code: "DT_RAFT_MEMBERS_INVALID", problems: [growthProblem] });
  }
  const known = await Promise.all(
    newcomers.map((member) => transport.levelOf?.(member) ?? Promise.resolve(null)),
  );
  const nodeIds = newcomers
    .filter((_, i) => (known[i] ?? level) < level)
    .map(({ nodeId }) => nodeId);
  if (nodeIds.length > 0) {
    const version = softwareVersion();
    throw new RaftError({ code: "DT_RAFT_LEVEL", groupId, level, version, nodeIds });
  }
}

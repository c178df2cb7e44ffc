import type { LogState } from "../../core/log/log-state.ts";
import type { NodeId } from "../../core/message.ts";
import { RaftError } from "../../errors.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import type { BaseGroupConfig } from "../group-config.ts";

export function areSameIds(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}

/**
 * Throws DT_RAFT_INITIAL_MEMBERS if the group would take other voters from its options than it began with. A configuration in the
 * log or in one of `bases` replaces the options.
 */
export function checkInitialVoters<R>(
  { log, members }: BaseGroupConfig<R>,
  { configs }: LogState,
  bases: readonly Pick<SnapshotMeta, "membershipIndex">[],
): void {
  const stored = log.initialVoters ?? null;
  const given = members.map(({ nodeId }) => nodeId);
  const hasConfig = configs.length > 0 || bases.some((base) => base.membershipIndex > 0);
  if (stored !== null && !hasConfig && !areSameIds(stored, given)) {
    throw new RaftError({ code: "DT_RAFT_INITIAL_MEMBERS", stored, given });
  }
}

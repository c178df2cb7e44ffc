import type { LogState } from "../../core/log/log-state.ts";
import type { NodeId } from "../../core/message.ts";
import { RaftError } from "../../errors.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import type { BaseGroupConfig, Member } from "../group-config.ts";

const UNREACHABLE_HOSTS: ReadonlySet<string> = new Set(["", "0.0.0.0", "::"]);

export function areSameIds(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}

/**
 * Returns the group's initial members. A node that began alone stays the only one when its options list none.
 * Throws DT_RAFT_INITIAL_MEMBERS if the options list other voters than the group began with. A configuration in the log or in one
 * of `bases` replaces the options.
 */
export function initialMembers<R>(
  { log, members, self }: BaseGroupConfig<R>,
  { configs }: LogState,
  bases: readonly Pick<SnapshotMeta, "membershipIndex">[],
): readonly Member[] {
  const stored = log.initialVoters ?? null;
  const given = members.map(({ nodeId }) => nodeId);
  const hasConfig = configs.length > 0 || bases.some((base) => base.membershipIndex > 0);
  if (stored === null || hasConfig || areSameIds(stored, given)) {
    return members;
  }
  const fault = { code: "DT_RAFT_INITIAL_MEMBERS", stored, given } as const;
  if (given.length > 0 || self === undefined || !areSameIds(stored, [self.nodeId])) {
    throw new RaftError(fault);
  }
  if (UNREACHABLE_HOSTS.has(self.host)) {
    const remedy = "Set advertise to the address at which other nodes reach this one";
    throw new RaftError({ ...fault, remedy });
  }
  return [self];
}

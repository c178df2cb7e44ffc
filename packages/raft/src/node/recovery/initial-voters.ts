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
 * Returns the group's initial members. A node that began alone, and has never met another, stays the only one when its options list none.
 * Throws DT_RAFT_INITIAL_MEMBERS if the options list other voters than the group began with. A configuration in the log or in one
 * of `bases` replaces the options.
 */
export function initialMembers<R>(
  { log, members, loneSelf }: BaseGroupConfig<R>,
  { configs, hardState, lastIndex }: LogState,
  bases: readonly Pick<SnapshotMeta, "membershipIndex">[],
): readonly Member[] {
  const stored = log.initialVoters ?? null;
  const given = members.map(({ nodeId }) => nodeId);
  if (configs.length > 0 || bases.some((base) => base.membershipIndex > 0)) {
    return members;
  }
  const code = "DT_RAFT_INITIAL_MEMBERS";
  if (loneSelf !== undefined) {
    const alone = [loneSelf.nodeId];
    if (stored === null && lastIndex > 0 && hardState.vote === loneSelf.nodeId) {
      const remedy =
        "An earlier release wrote this data, so start this release once with the earlier list";
      throw new RaftError({ code, stored: alone, given, remedy });
    }
    if (areSameIds(stored ?? [], alone)) {
      if (UNREACHABLE_HOSTS.has(loneSelf.host)) {
        const remedy = "Set advertise to the address at which other nodes reach this one";
        throw new RaftError({ code, stored: alone, given, remedy });
      }
      return [loneSelf];
    }
  }
  if (stored !== null && !areSameIds(stored, given)) {
    throw new RaftError({ code, stored, given });
  }
  return members;
}

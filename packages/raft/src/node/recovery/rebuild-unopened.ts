import { FIRST_INCARNATION, type RemovedEnd } from "../../core/log/log-state.ts";
import { decodeConfigPayload } from "../../entry/config-payload.ts";
import { RaftError } from "../../errors.ts";
import type { BaseGroupConfig, GroupDeps, Member } from "../group-config.ts";
import type { SnapshotCatalog } from "../snapshots/snapshot-catalog.ts";

/** The leader first verifies its own copy. If that takes longer, the next start gets the permission. */
const WAIT_MS = 5000;
const RETRY_MS = 500;

/** See `ServedGroup.rebuildPeers`. Resolves with the error of the start, which is `cause` if the log is kept. */
export async function rebuildUnopened<R>(
  config: BaseGroupConfig<R>,
  deps: GroupDeps,
  catalog: SnapshotCatalog | null,
  cause: unknown,
): Promise<unknown> {
  const { groupId, log, nodeId } = config;
  const given = config.rebuildPeers?.(cause) ?? null;
  if (given === null) {
    return cause;
  }
  const newest = catalog?.all.find(({ membershipIndex }) => membershipIndex > 0);
  const stored = newest === undefined ? [] : decodeConfigPayload(newest.membership).members;
  const peers = new Map([...stored, ...given].map((member) => [member.nodeId, member]));
  peers.delete(nodeId);
  const leaderEnd = peers.size === 0 ? null : await askLeader(config, deps, [...peers.values()]);
  if (leaderEnd === null) {
    return cause;
  }
  deps.logger.warn({ groupId, err: cause }, "rebuilding a replica that cannot be opened");
  deps.transport.unregister(groupId);
  try {
    await Promise.all([log.close(), catalog?.store.close()]);
    await log.remove?.(false, leaderEnd);
  } catch (err) {
    // The host counts this attempt too.
    deps.logger.error({ groupId, err }, "failed to empty a replica for its repair");
  }
  const reason = "a readable log; it restarts to copy the leader's";
  return new RaftError({ code: "DT_RAFT_INCOMPLETE", groupId, reason }, { cause });
}

async function askLeader<R>(
  { groupId, nodeId, incarnation = FIRST_INCARNATION }: BaseGroupConfig<R>,
  { clock, closing, transport }: GroupDeps,
  peers: readonly Member[],
): Promise<RemovedEnd | null> {
  const request = { incarnation, digestIndex: 0, rebuildId: nodeId };
  transport.setMembers(groupId, peers);
  for (const endMs = clock.nowMs() + WAIT_MS; clock.nowMs() < endMs && closing?.aborted !== true;) {
    const replies = await Promise.all(
      peers.map(async (peer) => transport.inspect?.(groupId, peer.nodeId, request)),
    );
    const { endIndex, endTerm = 0 } = replies.find((reply) => reply?.mayRebuild) ?? {};
    if (endIndex !== undefined) {
      return { index: endIndex, term: endTerm };
    }
    await new Promise<void>((end) => void clock.setTimer(clock.nowMs() + RETRY_MS, end));
  }
  transport.setMembers(groupId, []);
  return null;
}

import type { GroupStatus, RaftGroup, ServedGroup } from "@dt/raft";
import type { Host } from "../runtime/host.ts";
import type { SimProcess } from "../runtime/sim-process.ts";

interface Opened {
  readonly process: SimProcess;
  readonly group: RaftGroup;
}

/** The replicas that each host has opened last, by group and incarnation. They tell what its disk has, also while it is down. */
const OPENED = new WeakMap<Pick<Host, "name">, Map<string, Opened>>();

/** Checks each rebuild of a replica that `process` adds. Call the result when the replica is open. */
export function watchRebuilds(
  process: SimProcess,
  { groupId, incarnation, log }: ServedGroup<unknown>,
): (group: RaftGroup) => void {
  const { host, world } = process;
  const key = `${groupId}/${incarnation}`;
  const opened = OPENED.get(host) ?? new Map<string, Opened>();
  OPENED.set(host, opened);
  const remove = log.remove?.bind(log);
  log.remove = async (isOnly, leaderEnd) => {
    const own = opened.get(key);
    opened.delete(key);
    if (own && (leaderEnd !== undefined || own.group.stopped?.code === "DT_RAFT_INCOMPLETE")) {
      const others = world.network.hosts.flatMap((each) => OPENED.get(each)?.get(key) ?? []);
      world.fail("rebuild", ...missingCopies(statusOf(own), others.map(statusOf)));
    }
    await remove?.(isOnly, leaderEnd);
  };
  return (group) => void opened.set(key, { process, group });
}

function statusOf({ process, group }: Opened): GroupStatus {
  return process.inspect(() => group.status());
}

/** A majority of the voters, or all other replicas, must store the committed entries of `own`. */
function missingCopies(own: GroupStatus, others: readonly GroupStatus[]): string[] {
  const [newest = own] = others.toSorted(
    (a, b) => b.term - a.term || b.commitIndex - a.commitIndex,
  );
  const { voters, witnesses = [] } = newest.configuration;
  const index = Math.min(own.durableIndex, Math.max(own.commitIndex, newest.commitIndex));
  const peers = voters.filter((id) => id !== own.nodeId && !witnesses.includes(id));
  const copies = peers.filter((id) =>
    others.some(({ nodeId, durableIndex }) => nodeId === id && durableIndex >= index),
  ).length;
  return (copies > 0 && copies === peers.length) || 2 * copies > voters.length
    ? []
    : [
        `node ${own.nodeId} deletes entry ${index} of group ${own.groupId}, which ${copies} of ${peers.length} other voters have`,
      ];
}

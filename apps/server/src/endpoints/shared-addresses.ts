import type { HostPort } from "@dt/cluster";
import { formatAddress } from "@dt/cluster/internal";
import { isLoopback } from "@dt/raft/internal";

interface NodeAddress extends HostPort {
  readonly nodeId: number;
}

/**
 * Keeps one node for each address, and prefers `nodeId`. Clients treat two nodes with the same
 * address as one, and wait forever for the other one's partitions.
 */
export function oneForEachAddress<T extends NodeAddress>(nodes: readonly T[], nodeId: number): T[] {
  const isOwn = (node: T): boolean => node.nodeId === nodeId;
  const ownFirst = [...nodes.filter(isOwn), ...nodes.filter((node) => !isOwn(node))];
  const named = new Map<string, T>();
  for (const node of ownFirst) {
    const address = formatAddress(node);
    if (!named.has(address)) {
      named.set(address, node);
    }
  }
  return nodes.filter((node) => named.get(formatAddress(node)) === node);
}

/** Whether the endpoint of `nodeId` is on loopback although the cluster has nodes on other machines. */
export function isOutOfReach(
  endpoint: HostPort,
  nodeId: number,
  members: readonly NodeAddress[],
): boolean {
  const own = members.find((member) => member.nodeId === nodeId);
  const isElsewhere = ({ host }: NodeAddress): boolean => host !== own?.host && !isLoopback(host);
  return isLoopback(endpoint.host) && members.some(isElsewhere);
}

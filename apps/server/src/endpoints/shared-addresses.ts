import { isIP } from "node:net";
import { formatAddress, type HostPort } from "@dt/cluster";

interface Place extends HostPort {
  readonly nodeId: number;
}

/**
 * Keeps one node for each address, and prefers `nodeId`. Clients treat two nodes with the same
 * address as one, and wait forever for the other one's partitions.
 */
export function oneForEachAddress<T extends Place>(places: readonly T[], nodeId: number): T[] {
  const isOwn = (place: T): boolean => place.nodeId === nodeId;
  const ownFirst = [...places.filter(isOwn), ...places.filter((place) => !isOwn(place))];
  const named = new Map<string, T>();
  for (const place of ownFirst) {
    const address = formatAddress(place);
    if (!named.has(address)) {
      named.set(address, place);
    }
  }
  return places.filter((place) => named.get(formatAddress(place)) === place);
}

/** Whether the endpoint of `nodeId` is on loopback although the cluster has nodes on other machines. */
export function isOutOfReach(
  endpoint: HostPort,
  nodeId: number,
  members: readonly Place[],
): boolean {
  const own = members.find((member) => member.nodeId === nodeId);
  const isElsewhere = ({ host }: Place): boolean => host !== own?.host && !isLoopback(host);
  return isLoopback(endpoint.host) && members.some(isElsewhere);
}

function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || (isIP(host) === 4 && host.startsWith("127."));
}

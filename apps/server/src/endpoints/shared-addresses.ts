import { isIP } from "node:net";
import { formatAddress, type HostPort } from "@dt/cluster";

interface Place extends HostPort {
  readonly nodeId: number;
}

/**
 * One node for each address, and at its own address always `nodeId`. Clients take two nodes with one address for one, and wait
 * forever for what the other one has.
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

/** Whether only clients on the machine of `nodeId` find its endpoint, though the cluster has nodes on others. */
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

import { isIP, type LookupFunction } from "node:net";
import { createLookup } from "@dt/rpc/internal";
import type { Member } from "../../entry/config-payload.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";
import { addressText } from "../../core/membership/address-text.ts";

/** Minimum interval between lookups of one host name. */
const PAUSE_MS = 1000;

/**
 * Tracks endpoints given as host names. Each connection attempt resolves the name itself. This class handles the two
 * remaining cases: a name with several addresses, and a connection to an address that the name no longer has.
 */
export class EndpointNames {
  readonly #links: Links;
  readonly #lookup: LookupFunction;
  readonly #onMoved: (link: Link) => void;
  /** The last time of each operation by link name, in performance.now() time. */
  readonly #spreadMs = new Map<string, number>();
  readonly #checkedMs = new Map<string, number>();

  /** `onMoved` is called for each link that is replaced or removed. */
  constructor(links: Links, lookup: LookupFunction | undefined, onMoved: (link: Link) => void) {
    this.#links = links;
    this.#lookup = lookup ?? createLookup();
    this.#onMoved = onMoved;
  }

  /** Adds a link for each address of a configured host name. Never rejects. */
  async spread(): Promise<void> {
    const links = this.#links.configured().filter((link) => isDue(this.#spreadMs, link));
    await Promise.all(
      links.map(async ({ endpoint }) => {
        const hosts = await this.#hostsOf(endpoint.host);
        for (const host of hosts.length > 1 ? hosts : []) {
          this.#links.addAddress(endpoint, host);
        }
        for (const link of hosts.length > 0 ? this.#links.dropAddresses(endpoint, hosts) : []) {
          this.#onMoved(link);
          void link.client.close();
        }
      }),
    );
  }

  /** Checks the connections to a group's members. A stale DNS record can lead to another node, which responds and so is never silent. */
  checkMembers(members: readonly Member[]): void {
    for (const member of members) {
      const link = this.#links.find(member);
      const peer = link?.client.connection?.peer;
      if (link === undefined || peer === undefined || peer.nodeId === member.nodeId) {
        continue;
      }
      if (peer.isTunneled !== true) {
        void this.check(link);
        continue;
      }
      // Only the gateway knows how the name resolves. A node that has replaced the member at the same address is no mistake.
      const reached = members.find(({ nodeId }) => nodeId === peer.nodeId);
      if (reached && addressText(reached) !== link.name && isDue(this.#checkedMs, link)) {
        this.#replace(link);
      }
    }
  }

  /** Reconnects if the link's host name now resolves to other addresses. Never rejects. */
  async check(link: Link): Promise<void> {
    const peer = link.client.connection?.peer.address;
    if (peer === undefined || !isDue(this.#checkedMs, link)) {
      return;
    }
    const { host, port } = link.endpoint;
    const hosts = await this.#hostsOf(host);
    if (hosts.length > 0 && !hosts.some((each) => addressText({ host: each, port }) === peer)) {
      this.#replace(link);
    }
  }

  #replace(link: Link): void {
    this.#links.replace(link);
    this.#onMoved(link);
  }

  /** Resolves to an empty array if the lookup fails. */
  #hostsOf(host: string): Promise<string[]> {
    return new Promise((resolve) => {
      try {
        this.#lookup(host, { all: true }, (error, found) => {
          if (error !== null) {
            resolve([]);
          } else {
            resolve(typeof found === "string" ? [found] : found.map(({ address }) => address));
          }
        });
      } catch {
        resolve([]);
      }
    });
  }
}

/** Whether the endpoint is a host name that is due for a lookup. If so, records the time. */
function isDue(lastMs: Map<string, number>, { name, endpoint }: Link): boolean {
  const nowMs = performance.now();
  const isTooSoon = nowMs - (lastMs.get(name) ?? -Infinity) < PAUSE_MS;
  if (isTooSoon || isIP(endpoint.host) !== 0) {
    return false;
  }
  lastMs.set(name, nowMs);
  return true;
}

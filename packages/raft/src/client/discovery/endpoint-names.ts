import { lookup as systemLookup } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";
import { addressText } from "../../core/membership/address-text.ts";

/** A name is not looked up more often than this. */
const PAUSE_MS = 1000;

/**
 * Looks after endpoints that are names. Each attempt to connect looks its name up by itself; here are the two cases
 * where that is not enough: one name for several nodes, and a connection to an address that the name has left.
 */
export class EndpointNames {
  readonly #links: Links;
  readonly #lookup: LookupFunction;
  readonly #onMoved: (link: Link) => void;
  /** Of performance.now(), when each was done last, by name of the link. */
  readonly #spreadMs = new Map<string, number>();
  readonly #checkedMs = new Map<string, number>();

  /** `onMoved` hears of a link that was replaced or taken off. */
  constructor(links: Links, lookup: LookupFunction | undefined, onMoved: (link: Link) => void) {
    this.#links = links;
    this.#lookup = lookup ?? (systemLookup as LookupFunction);
    this.#onMoved = onMoved;
  }

  /** Has each address that a configured name stands for as a node of its own. Never rejects. */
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

  /** A connected node does not answer. Connects anew when its name stands for other addresses now. Never rejects. */
  async check(link: Link): Promise<void> {
    const peer = link.client.connection?.peer.address;
    if (peer === undefined || !isDue(this.#checkedMs, link)) {
      return;
    }
    const { host, port } = link.endpoint;
    const hosts = await this.#hostsOf(host);
    if (hosts.length > 0 && !hosts.some((each) => addressText({ host: each, port }) === peer)) {
      this.#links.replace(link);
      this.#onMoved(link);
    }
  }

  /** Empty when the name is not known, or cannot be asked about now. */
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

/** Whether the endpoint is a name that was not asked about within the pause; notes that it is now. */
function isDue(lastMs: Map<string, number>, { name, endpoint }: Link): boolean {
  const nowMs = performance.now();
  const isTooSoon = nowMs - (lastMs.get(name) ?? -Infinity) < PAUSE_MS;
  if (isTooSoon || isIP(endpoint.host) !== 0) {
    return false;
  }
  lastMs.set(name, nowMs);
  return true;
}

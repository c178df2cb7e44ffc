import { isIP, type LookupFunction } from "node:net";
import { backoffMs } from "@dt/codec/internal";
import type { Connection } from "@dt/rpc";
import { createLookup } from "@dt/rpc/internal";
import type { MemberAddress } from "../../gen/raft.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";
import { ping, PING_TIMEOUT_MS } from "./ping.ts";
import { addressText } from "../../core/membership/address-text.ts";

/** Minimum interval between lookups of one host name. */
const PAUSE_MS = 1000;
/** The longest interval between probes of a link that keeps reaching another node. */
const MAX_PAUSE_MS = 60_000;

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
  readonly #verifiedMs = new Map<string, number>();
  readonly #probes = new WeakMap<Link, number>();

  /** `onMoved` is called for each link that is replaced, reconnected or removed. */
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

  /** Reconnects to an unresponsive node if its host name now resolves to other addresses. Never rejects. */
  async check(link: Link): Promise<void> {
    const peer = link.client.connection?.peer.address;
    if (peer !== undefined && isDue(this.#checkedMs, link) && (await this.#hasMoved(link, peer))) {
      this.#links.replace(link);
      this.#onMoved(link);
    }
  }

  /** Reconnects to the members for which a stale DNS record has led to another node. That node responds, so `check` never runs. */
  checkMembers(members: readonly MemberAddress[]): void {
    for (const member of members) {
      const link = this.#links.find(member);
      const connection = link?.client.connection;
      const isOther = connection?.isOpen === true && connection.peer.nodeId !== member.nodeId;
      if (link !== undefined && isOther && isDue(this.#verifiedMs, link)) {
        void this.#verify(link, connection, member.nodeId);
      }
    }
  }

  /** Reconnects only if that reaches the member, because the other node may have replaced it. Never rejects. */
  async #verify(link: Link, connection: Connection, nodeId: number): Promise<void> {
    const { address, isTunneled } = connection.peer;
    let pauseMs = 0;
    this.#verifiedMs.set(link.name, Infinity);
    // Only the gateway of a tunnel knows how the name resolves.
    if ((isTunneled === true || (await this.#hasMoved(link, address))) && connection.isOpen) {
      const count = (this.#probes.get(link) ?? 0) + 1;
      this.#probes.set(link, count);
      pauseMs = backoffMs(count, PAUSE_MS, MAX_PAUSE_MS);
      const peer = await this.#links.probe(link.endpoint, (client) => client.connection?.peer);
      if (peer?.nodeId === nodeId) {
        this.#retire(link, connection);
      }
    }
    this.#verifiedMs.set(link.name, performance.now() + pauseMs);
  }

  /** New calls wait until the node has received the earlier ones, because they could overtake those on another connection. */
  #retire(link: Link, connection: Connection): void {
    link.isRetiring = true;
    ping(connection, PING_TIMEOUT_MS, (isAlive) => {
      link.isRetiring = false;
      if (isAlive === true && link.client.connection === connection) {
        // The link stays, because the application may hold its channel.
        link.client.retire();
        this.#onMoved(link);
      }
    });
  }

  /** Whether the link's host name resolves, but no longer to `address`. */
  async #hasMoved({ endpoint: { host, port } }: Link, address: string): Promise<boolean> {
    const hosts = await this.#hostsOf(host);
    return hosts.length > 0 && !hosts.some((each) => addressText({ host: each, port }) === address);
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

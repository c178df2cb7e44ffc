import { isIP, type LookupFunction } from "node:net";
import { backoffMs, ignore } from "@dt/codec/internal";
import type { Connection } from "@dt/rpc";
import { createLookup } from "@dt/rpc/internal";
import type { MemberAddress } from "../../gen/raft.ts";
import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { decodeStatusReply, encodeGroupIds } from "../../transport/wire/status-codec.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";
import { addressText } from "../../core/membership/address-text.ts";

/** Minimum interval between lookups of one host name. */
const PAUSE_MS = 1000;
/** The longest interval between reconnects of a link that keeps reaching another node. */
const MAX_PAUSE_MS = 60_000;
/** No group has the id 0. An empty set would request all groups. */
const NO_GROUP: ReadonlySet<number> = new Set([0]);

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
  readonly #reconnects = new WeakMap<Link, number>();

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
        void this.#verify(link, connection);
      }
    }
  }

  /** Never rejects. */
  async #verify(link: Link, connection: Connection): Promise<void> {
    const { address, isTunneled } = connection.peer;
    // Only the gateway of a tunnel knows how the name resolves.
    if (isTunneled !== true && !(await this.#hasMoved(link, address))) {
      return;
    }
    // If the query fails, the next report of the members repeats it.
    const status = await connection
      .call(STATUS_COMMAND, 0, PAUSE_MS, encodeGroupIds, NO_GROUP, decodeStatusReply)
      .catch(ignore);
    // A node that announces this address has replaced the member, and the connection is correct.
    if (status?.address !== undefined && status.address !== link.name) {
      const count = (this.#reconnects.get(link) ?? 0) + 1;
      this.#reconnects.set(link, count);
      this.#verifiedMs.set(link.name, performance.now() + backoffMs(count, PAUSE_MS, MAX_PAUSE_MS));
      // The link stays, because the application may hold its channel.
      link.client.retire(connection);
      this.#onMoved(link);
    }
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

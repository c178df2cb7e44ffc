import type { MemberAddress, StatusReply } from "../../gen/raft.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";
import { addressText } from "../../core/membership/address-text.ts";
import { MEMBER_ROLE } from "../../transport/handshake/membership-check.ts";
import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { decodeStatusReply, encodeGroupIds, NO_GROUPS } from "../../transport/wire/status-codec.ts";

/** Minimum interval between probes of one node. */
const PAUSE_MS = 500;
const PROBE_MS = 2000;

/**
 * Tracks all nodes of the cluster, so that a client outlives its endpoints before it knows the members of a group. The nodes
 * get no link until then, because they would draw replica reads away from a healthy endpoint.
 */
export class ClusterNodes {
  readonly #links: Links;
  readonly #ask: (link: Link) => Promise<unknown>;
  /** Null until the client first needs them. */
  #nodes: readonly MemberAddress[] | null = null;
  #clusterId = "";
  /** The addresses that are being probed, or were a moment ago. */
  readonly #probed = new Set<string>();

  /** `ask` queries a node's status and passes it to `note`. It never rejects. */
  constructor(links: Links, ask: (link: Link) => Promise<unknown>) {
    this.#links = links;
    this.#ask = ask;
  }

  note({ known, clusterId }: StatusReply): void {
    if (known !== undefined) {
      this.#nodes = known.nodes.filter(hasAddress);
      this.#clusterId = clusterId;
    }
  }

  /** Asks for the nodes, unless the client already tracks them. */
  track(): void {
    if (this.#nodes === null) {
      this.#askConnected();
    }
  }

  /** Called periodically while no other query refreshes the nodes. */
  refresh(): void {
    if (this.#nodes !== null) {
      this.#askConnected();
    }
  }

  /** Adds links to the reachable nodes, in the background. A link to a node that is down would hide that a group does not exist. */
  reach(): void {
    for (const node of this.#nodes ?? []) {
      if (this.#links.find(node) === undefined && !this.#probed.has(addressText(node))) {
        void this.#probe(node);
      }
    }
  }

  /** Whether the link is to a node that is down, and that `reach` can add again. */
  isDispensable(name: string): boolean {
    const node = this.#nodes?.find((each) => addressText(each) === name);
    return node !== undefined && this.#links.find(node)?.client.isConnected === false;
  }

  #askConnected(): void {
    const link = this.#links
      .all()
      .find(({ client }) => client.isConnected && client.connection?.peer.role === MEMBER_ROLE);
    if (link !== undefined) {
      this.#nodes ??= [];
      void this.#ask(link);
    }
  }

  /** Another cluster may have taken over the address. A node that lists no nodes may use a group id for its own group. Never rejects. */
  async #probe(node: MemberAddress): Promise<void> {
    const name = addressText(node);
    this.#probed.add(name);
    const reply = await this.#links.probe(node, (client) =>
      client.call(STATUS_COMMAND, 0, PROBE_MS, encodeGroupIds, NO_GROUPS, decodeStatusReply),
    );
    if (reply?.clusterId === this.#clusterId && (reply.known?.nodes.length ?? 0) > 0) {
      this.#links.learn(node);
    }
    setTimeout(() => this.#probed.delete(name), PAUSE_MS).unref();
  }
}

export function hasAddress({ host, port }: MemberAddress): boolean {
  return host !== "" && port > 0;
}

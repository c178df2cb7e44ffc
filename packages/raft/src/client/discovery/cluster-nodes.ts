import type { RpcClient } from "@dt/rpc";
import type { MemberAddress, StatusReply } from "../../gen/raft.ts";
import { askStatus, type Link } from "./link.ts";
import type { Links } from "./links.ts";
import { addressText } from "../../core/membership/address-text.ts";
import { MEMBER_ROLE } from "../../transport/handshake/membership-check.ts";
import { decodeMembers, encodeGroupId } from "../../transport/handlers/locate.ts";
import { LOCATE_COMMAND } from "../../transport/wire/commands.ts";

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
  /** The cluster metadata has assigned the ids of all groups of the node that sent the list. */
  #hasUniqueIds = false;
  /** The ids of the nodes that have listed their peers. */
  readonly #met = new Set<number>();
  /** The groups that the client has lost. */
  readonly #wanted = new Set<number>();
  /** The addresses that are being probed, or were a moment ago. */
  readonly #probed = new Set<string>();

  /** `ask` queries a node's status and passes it to `note`. It never rejects. */
  constructor(links: Links, ask: (link: Link) => Promise<unknown>) {
    this.#links = links;
    this.#ask = ask;
  }

  note({ known, clusterId, nodeId }: StatusReply): void {
    if (known !== undefined) {
      this.#nodes = [...known.nodes, ...known.peers].filter(hasAddress);
      this.#hasUniqueIds = known.nodes.length > 0;
      this.#met.add(nodeId);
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
  reach(groupId: number): void {
    this.#wanted.add(groupId);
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

  /** Never rejects. */
  async #probe(node: MemberAddress): Promise<void> {
    const name = addressText(node);
    this.#probed.add(name);
    if ((await this.#links.probe(node, (client) => this.#isSuccessor(client))) === true) {
      this.#links.learn(node);
    }
    setTimeout(() => this.#probed.delete(name), PAUSE_MS).unref();
  }

  /**
   * Whether a node has the groups that the client means. Another cluster may have taken over its address. Without cluster metadata,
   * two nodes may also use one id for different groups, so the group must have a member that the client has used.
   */
  async #isSuccessor(client: RpcClient): Promise<boolean> {
    const { clusterId, nodeId, known, groups } = await askStatus(client, this.#wanted, PROBE_MS);
    const isMet = (member: MemberAddress): boolean =>
      member.nodeId !== nodeId && this.#met.has(member.nodeId);
    return (
      clusterId === this.#clusterId &&
      ((this.#hasUniqueIds && (known?.nodes.length ?? 0) > 0) ||
        groups.some(({ configuration }) => configuration?.members.some(isMet)) ||
        (await this.#isInMetadata(client)))
    );
  }

  /** A node without cluster metadata rejects the queries. */
  async #isInMetadata(client: RpcClient): Promise<boolean> {
    const locations = await Promise.allSettled(
      Array.from(this.#wanted, (groupId) =>
        client.call(LOCATE_COMMAND, 0, PROBE_MS, encodeGroupId, groupId, decodeMembers),
      ),
    );
    return locations.some((each) => each.status === "fulfilled" && each.value.length > 0);
  }
}

export function hasAddress({ host, port }: MemberAddress): boolean {
  return host !== "" && port > 0;
}

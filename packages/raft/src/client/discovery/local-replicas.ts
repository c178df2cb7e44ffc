// Hot path: `pick`, per replica read of a client that has a zone.
import type { GroupStatus, StatusReply } from "../../gen/raft.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";

/** Nodes of other zones are queried this many times less often. */
const REMOTE_INTERVALS = 12;
/** A replica with more entries to apply is still catching up. */
const MAX_LAG_ENTRIES = 100_000;

/** A node as of its last status. */
interface KnownNode {
  /** Random, so that the clients of a zone spread over its replicas. */
  readonly order: number;
  /** The groups that the node can serve. Empty for a node of another zone. */
  groups: Set<number>;
  /** The number of groups in the last query. */
  askedCount: number;
  dueMs: number;
  isAsking: boolean;
}

/** Queries a node for these groups. Rejects if it does not respond. */
type AskStatus = (link: Link, groupIds: ReadonlySet<number>) => Promise<StatusReply>;

/** Tracks the healthy replicas in the client's zone. It queries the nodes in the background, and only while it is in use. */
export class LocalReplicas {
  readonly #zone: string;
  readonly #links: Links;
  readonly #status: AskStatus;
  readonly #refreshMs: number;
  readonly #nodes = new WeakMap<Link, KnownNode>();
  readonly #groupIds = new Set<number>();

  constructor(zone: string, links: Links, status: AskStatus, refreshMs: number) {
    this.#zone = zone;
    this.#links = links;
    this.#status = status;
    this.#refreshMs = refreshMs;
  }

  /** Returns the same replica for as long as the zone's healthy replicas stay the same, or null if none is known. */
  pick(groupId: number, avoided?: ReadonlyMap<Link, unknown> | null): Link | null {
    this.#groupIds.add(groupId);
    const nowMs = performance.now();
    let best: Link | null = null;
    let bestOrder = Infinity;
    for (const link of this.#links.all()) {
      const node = this.#nodeOf(link);
      if (!node.isAsking && (nowMs >= node.dueMs || node.askedCount < this.#groupIds.size)) {
        void this.#ask(link, node);
      }
      const isUsable = node.groups.has(groupId) && link.client.isConnected;
      if (node.order < bestOrder && isUsable && avoided?.has(link) !== true) {
        best = link;
        bestOrder = node.order;
      }
    }
    return best;
  }

  /** Stops using a replica that failed a call, until its next status. */
  avoid(groupId: number, link: Link): void {
    this.#nodes.get(link)?.groups.delete(groupId);
  }

  #nodeOf(link: Link): KnownNode {
    let node = this.#nodes.get(link);
    if (node === undefined) {
      node = { order: Math.random(), groups: new Set(), askedCount: 0, dueMs: 0, isAsking: false };
      this.#nodes.set(link, node);
    }
    return node;
  }

  /** Never rejects. */
  async #ask(link: Link, node: KnownNode): Promise<void> {
    node.isAsking = true;
    node.askedCount = this.#groupIds.size;
    let intervals = 1;
    try {
      const { zone, groups } = await this.#status(link, this.#groupIds);
      link.isLocal = zone === this.#zone;
      node.groups = new Set(
        link.isLocal ? groups.filter(isHealthy).map(({ groupId }) => groupId) : [],
      );
      intervals = link.isLocal ? 1 : REMOTE_INTERVALS;
    } catch {
      // Other nodes serve the calls until this one responds.
      node.groups.clear();
    }
    node.dueMs = performance.now() + intervals * this.#refreshMs;
    node.isAsking = false;
  }
}

function isHealthy(group: GroupStatus): boolean {
  const { stoppedCode, isRemoved, leaderId, commitIndex, appliedIndex } = group;
  return (
    stoppedCode === "" &&
    !isRemoved &&
    leaderId !== 0 &&
    commitIndex - appliedIndex < MAX_LAG_ENTRIES
  );
}

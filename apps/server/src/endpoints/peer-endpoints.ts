import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { Member, RaftClient } from "@dt/raft";
import { addService, createClient, type CommandTable } from "@dt/rpc";
import { EndpointsDefinition, type NodeEndpoints } from "../gen/endpoints.ts";

/** Of the numbers for administration, which members of the cluster may send, too. */
const ENDPOINT_COMMANDS = { find: 93 } as const;

/** What the others have said is good for so long. */
const FRESH_MS = 2000;
/** A node that does not answer by then is not told of now. */
const RESPONSE_MS = 500;

/** A node, and where clients of Kafka and etcd find it; null for a node that does not say so. */
export interface PeerEndpoint {
  readonly member: Member;
  readonly endpoints: NodeEndpoints | null;
}

/** Lets the other nodes ask where clients find this one. */
export function addEndpointService(table: CommandTable, own: () => NodeEndpoints): void {
  addService(
    table,
    EndpointsDefinition,
    { find: async () => own() },
    { commands: ENDPOINT_COMMANDS },
  );
}

/** All nodes of the cluster, with where clients find those that answer at this time. */
export class PeerEndpoints {
  readonly #nodeId: number;
  readonly #own: () => NodeEndpoints;
  readonly #client: () => RaftClient;
  readonly #members: () => readonly Member[];
  #known: Promise<readonly PeerEndpoint[]> | null = null;
  /** While the others are asked. */
  #asking: Promise<readonly PeerEndpoint[]> | null = null;
  #next: Promise<readonly PeerEndpoint[]> | null = null;
  #askedMs = 0;
  /** Who leads each group, as the leaders said last. */
  #leaders: ReadonlyMap<number, number> = new Map();

  constructor(
    nodeId: number,
    own: () => NodeEndpoints,
    client: () => RaftClient,
    members: () => readonly Member[],
  ) {
    this.#nodeId = nodeId;
    this.#own = own;
    this.#client = client;
    this.#members = members;
  }

  /** By their ids. Never rejects. */
  all(): Promise<readonly PeerEndpoint[]> {
    return this.#known === null || performance.now() - this.#askedMs > FRESH_MS
      ? this.renew()
      : this.#known;
  }

  /** As `all`, with what the others say from now on. Those who want that at the same time share the answers. */
  renew(): Promise<readonly PeerEndpoint[]> {
    if (this.#asking === null) {
      this.#askedMs = performance.now();
      this.#asking = this.#askAll();
      this.#known = this.#asking;
      return this.#asking;
    }
    // Some may have answered already, before the group had a leader that somebody looks for.
    this.#next ??= this.#asking.then(() => {
      this.#next = null;
      return this.renew();
    });
    return this.#next;
  }

  /** 0 for a group that nobody was known to lead when the others were asked. */
  leaderOf(groupId: number): number {
    return this.#leaders.get(groupId) ?? 0;
  }

  async #askAll(): Promise<readonly PeerEndpoint[]> {
    const members = this.#members().toSorted((a, b) => a.nodeId - b.nodeId);
    const found = await Promise.all(members.map((member) => this.#ask(member)));
    this.#leaders = new Map(
      found.flatMap(({ member, endpoints }) =>
        (endpoints?.leads ?? []).map((groupId) => [groupId, member.nodeId] as const),
      ),
    );
    this.#asking = null;
    return found;
  }

  async #ask(member: Member): Promise<PeerEndpoint> {
    if (member.nodeId === this.#nodeId) {
      return { member, endpoints: this.#own() };
    }
    const { host, port } = member;
    const node = createClient(EndpointsDefinition, this.#client().channelTo({ host, port }), {
      groupId: CONFIG_GROUP_ID,
      commands: ENDPOINT_COMMANDS,
      waitForConnection: true,
      timeoutMs: RESPONSE_MS,
    });
    try {
      return { member, endpoints: await node.find({}) };
    } catch {
      return { member, endpoints: null };
    }
  }
}

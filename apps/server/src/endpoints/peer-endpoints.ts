import { isDeepStrictEqual } from "node:util";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { assertReaches, ENDPOINT_COMMANDS } from "@dt/cluster/internal";
import type { Member, RaftClient } from "@dt/raft";
import { addService, createClient, RpcError, Status, type CommandTable } from "@dt/rpc";
import { EndpointsDefinition, type NodeEndpoints } from "../gen/endpoints.ts";

/** How long the peers' responses are cached. */
const FRESH_MS = 2000;
/** A node that does not respond in this time counts as down. */
const RESPONSE_MS = 500;

export type Addresses = Partial<Pick<NodeEndpoints, "kafka" | "etcd">>;

/** A node and its Kafka and etcd endpoints, which are null if it does not report them. */
export interface PeerEndpoint {
  readonly member: Member;
  readonly endpoints: NodeEndpoints | null;
  /** Also known while the node is down. */
  readonly addresses: Addresses;
  /** True if the node did not respond. A node without endpoints responds with an error. */
  readonly isDown?: boolean;
}

/** Lets other nodes query this node's endpoints. */
export function addEndpointService(table: CommandTable, own: () => NodeEndpoints): void {
  addService(
    table,
    EndpointsDefinition,
    { find: async () => own() },
    { commands: ENDPOINT_COMMANDS },
  );
}

/** Lists the cluster's nodes, with their endpoints. */
export class PeerEndpoints {
  readonly #nodeId: number;
  readonly #own: () => NodeEndpoints;
  readonly #client: () => RaftClient;
  readonly #members: () => readonly Member[];
  readonly #stored: (member: Member) => Addresses | null;
  /** The last result. It covers the nodes that have not stored their addresses, as during an upgrade. */
  #last: readonly PeerEndpoint[] = [];
  #known: Promise<readonly PeerEndpoint[]> | null = null;
  /** The query in flight. */
  #asking: Promise<readonly PeerEndpoint[]> | null = null;
  #next: Promise<readonly PeerEndpoint[]> | null = null;
  #askedMs = 0;
  /** The leader of each group, as of the last query. */
  #leaders: ReadonlyMap<number, number> = new Map();

  constructor(
    nodeId: number,
    own: () => NodeEndpoints,
    client: () => RaftClient,
    members: () => readonly Member[],
    stored: (member: Member) => Addresses | null = () => null,
  ) {
    this.#stored = stored;
    this.#nodeId = nodeId;
    this.#own = own;
    this.#client = client;
    this.#members = members;
  }

  /** Returns the nodes sorted by id. Never rejects. */
  all(): Promise<readonly PeerEndpoint[]> {
    return this.#known === null || performance.now() - this.#askedMs > FRESH_MS
      ? this.renew()
      : this.#known;
  }

  /** Like `all`, but only uses responses to a query sent after this call. Concurrent callers share one query. */
  renew(): Promise<readonly PeerEndpoint[]> {
    if (this.#asking === null) {
      this.#askedMs = performance.now();
      this.#asking = this.#askAll();
      this.#known = this.#asking;
      return this.#asking;
    }
    // Some peers may have responded before the group in question had a leader.
    this.#next ??= this.#asking.then(() => {
      this.#next = null;
      return this.renew();
    });
    return this.#next;
  }

  /** Returns 0 if the group had no known leader at the last query. */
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
    this.#last = found;
    return found;
  }

  async #ask(member: Member): Promise<PeerEndpoint> {
    if (member.nodeId === this.#nodeId) {
      const endpoints = this.#own();
      return { member, endpoints, addresses: endpoints };
    }
    const { host, port } = member;
    const raft = this.#client();
    const channel = raft.channelTo({ host, port });
    const node = createClient(EndpointsDefinition, channel, {
      groupId: CONFIG_GROUP_ID,
      commands: ENDPOINT_COMMANDS,
      waitForConnection: true,
      timeoutMs: RESPONSE_MS,
    });
    try {
      const endpoints = await node.find({});
      assertReaches(raft, channel, member);
      return { member, endpoints, addresses: endpoints };
    } catch (error) {
      const isUp = error instanceof RpcError && error.status === Status.notSupported;
      const last = this.#last.find((each) => isDeepStrictEqual(each.member, member));
      const addresses = isUp ? {} : (this.#stored(member) ?? last?.addresses ?? {});
      return { member, endpoints: null, addresses, isDown: !isUp };
    }
  }
}

import { KvClient } from "@dt/kv";
import { RaftClient, type Configuration } from "@dt/raft";
import type { ClientOptions, PeerInfo } from "@dt/rpc";
import { ServerError } from "../errors.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { type Caller, nameOf } from "./caller.ts";

const CALL_MS = 10_000;
/** The role announced by connections that serve clients of other protocols. */
export const ENDPOINTS_ROLE = "endpoints";

/** A node's connection for one client of its other ports announces this, followed by the client's address, a space and its login. */
const ON_BEHALF = "for:";
/** How long such a connection is reused, and how long it stays open after that for the calls in flight. */
const REUSE_MS = 60_000;
const LINGER_MS = 600_000;
/** Beyond this many, the hosts of one login share a client. A whole fleet may ask for the same new topic at once. */
const MAX_HOSTS = 32;

/** Returns the client for which a node has opened a connection, or null. Only a node's claim can be trusted. */
export function onBehalfOf({ capabilities }: PeerInfo): { user: string; address: string } | null {
  const claim = capabilities.find((each) => each.startsWith(ON_BEHALF))?.slice(ON_BEHALF.length);
  const [address = "", user = ""] = claim?.split(/ (.*)/su) ?? [];
  return claim === undefined ? null : { user, address };
}

/** The credentials with which the node connects to members, including itself. */
export type NodeCredentials = Pick<ClientOptions, "tls" | "auth">;

/** The cluster membership as this node knows it, even without a leader. */
export type KnownMembers = Pick<Configuration, "members" | "voters" | "history">;

/**
 * Calls the cluster with this node's credentials, on behalf of callers that have no client of their
 * own. Connects on first use.
 */
export class NodeClient {
  readonly #known: () => KnownMembers;
  readonly #credentials: () => NodeCredentials;
  #raft: RaftClient | null = null;
  #witnessRaft: RaftClient | null = null;
  #tree: KvClient | null = null;
  /** Clients with old credentials, kept until their calls complete. */
  readonly #replaced = new Map<RaftClient, NodeJS.Timeout>();
  /** The clients for single callers, with the time until which each is reused. */
  readonly #delegates = new Map<
    string,
    { readonly client: NodeClient; readonly untilMs: number }
  >();
  readonly #lingering = new Map<NodeClient, NodeJS.Timeout>();
  readonly #capabilities: readonly string[];
  #isClosed = false;

  constructor(
    known: () => KnownMembers,
    credentials: () => NodeCredentials,
    capabilities: readonly string[] = [],
  ) {
    this.#capabilities = capabilities;
    this.#known = known;
    this.#credentials = credentials;
  }

  get known(): KnownMembers {
    return this.#known();
  }

  /** Throws DT_SERVER_NOT_READY. */
  get tree(): KvClient {
    return (this.#tree ??= this.#open());
  }

  /** Throws DT_SERVER_NOT_READY. */
  get raft(): RaftClient {
    return (this.#raft ??= this.#connect());
  }

  /**
   * Like `raft`, with connections of its own. Failovers and permission checks depend on these calls, which must not queue behind clients'
   * requests that wait for the memory budget.
   */
  get witnessRaft(): RaftClient {
    return (this.#witnessRaft ??= this.#connect());
  }

  /** Returns a client with this node's permissions whose changes the audit trail attributes to `caller`. Use it for one request. */
  onBehalfOf({ identity, address }: Caller): NodeClient {
    const host = this.#lingering.size < MAX_HOSTS ? address.replace(/:\d+$/u, "") : "unknown";
    const claim = `${ON_BEHALF}${host} ${nameOf(identity)}`;
    const known = this.#delegates.get(claim);
    if (this.#isClosed || (known !== undefined && performance.now() < known.untilMs)) {
      return known?.client ?? this;
    }
    const client = new NodeClient(this.#known, this.#credentials, [claim]);
    const close = (): void => {
      if (this.#delegates.get(claim)?.client === client) {
        this.#delegates.delete(claim);
      }
      this.#lingering.delete(client);
      void client.close();
    };
    this.#delegates.set(claim, { client, untilMs: performance.now() + REUSE_MS });
    this.#lingering.set(client, setTimeout(close, REUSE_MS + LINGER_MS).unref());
    return client;
  }

  /** Must be called after the credentials or all addresses change. */
  reload(): void {
    this.#delegates.clear();
    for (const raft of this.#takeClients()) {
      const close = (): void => {
        this.#replaced.delete(raft);
        void raft.close();
      };
      this.#replaced.set(raft, setTimeout(close, CALL_MS).unref());
    }
  }

  /** Fails the calls in flight and rejects new ones. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const all = [...this.#replaced.keys(), ...this.#takeClients()];
    this.#replaced.forEach((timer) => clearTimeout(timer));
    this.#replaced.clear();
    this.#lingering.forEach((timer) => clearTimeout(timer));
    await Promise.all([...all, ...this.#lingering.keys()].map((client) => client.close()));
  }

  /** Callers retry after DT_RAFT_CLIENT_CLOSED, so they must not get a closed client again. */
  #takeClients(): RaftClient[] {
    const clients = [this.#raft, this.#witnessRaft].filter((raft) => raft !== null);
    this.#raft = null;
    this.#witnessRaft = null;
    this.#tree = null;
    return clients;
  }

  #open(): KvClient {
    return new KvClient(this.raft, { groupId: CONFIG_GROUP_ID, session: true });
  }

  #connect(): RaftClient {
    if (this.#isClosed) {
      throw new ServerError({ code: "DT_SERVER_NOT_READY", reason: "this node is stopping" });
    }
    const endpoints = this.known.members;
    if (endpoints.length === 0) {
      throw new ServerError({
        code: "DT_SERVER_NOT_READY",
        reason: "this node is not a member of the cluster yet",
      });
    }
    const rpc = {
      ...this.#credentials(),
      identity: { role: ENDPOINTS_ROLE, capabilities: this.#capabilities },
    };
    const historyStartMs = (): number => this.known.history?.startMs ?? 0;
    return new RaftClient({ endpoints, timeoutMs: CALL_MS, rpc, historyStartMs });
  }
}

import { KvClient } from "@dt/kv";
import { RaftClient, type Configuration } from "@dt/raft";
import type { ClientOptions } from "@dt/rpc";
import { ServerError } from "../errors.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";

const CALL_MS = 10_000;
/** The role announced by connections that serve clients of other protocols. */
export const ENDPOINTS_ROLE = "endpoints";

/** The credentials with which the node connects to members, including itself. */
export type NodeCredentials = Pick<ClientOptions, "tls" | "auth">;

/** The cluster membership as this node knows it, even without a leader. */
export type KnownMembers = Pick<Configuration, "members" | "voters">;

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
  #isClosed = false;

  constructor(known: () => KnownMembers, credentials: () => NodeCredentials) {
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
   * Like `raft`, with connections of its own. Failovers depend on witness calls, which must not queue behind clients'
   * requests that wait for the memory budget.
   */
  get witnessRaft(): RaftClient {
    return (this.#witnessRaft ??= this.#connect());
  }

  /** Must be called after the credentials change. */
  reload(): void {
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
    await Promise.all(all.map((raft) => raft.close()));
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
    const rpc = { ...this.#credentials(), identity: { role: ENDPOINTS_ROLE } };
    return new RaftClient({ endpoints, timeoutMs: CALL_MS, rpc });
  }
}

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

  /** Must be called after the credentials change. */
  reload(): void {
    const raft = this.#raft;
    this.#raft = null;
    this.#tree = null;
    if (raft !== null) {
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
    const all = [...this.#replaced.keys(), ...(this.#raft === null ? [] : [this.#raft])];
    this.#replaced.forEach((timer) => clearTimeout(timer));
    this.#replaced.clear();
    // Callers retry after DT_RAFT_CLIENT_CLOSED, so they must not get the closed client again.
    this.#raft = null;
    this.#tree = null;
    await Promise.all(all.map((raft) => raft.close()));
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

import type { StatusReply } from "../../gen/raft.ts";
import type { ClusterView } from "./cluster-view.ts";
import { askStatus, type Link } from "./link.ts";

const RESPONSE_MS = 1000;

/** The query to send to a node when its previous query completes. */
interface NextQuery {
  readonly groupIds: Set<number>;
  readonly response: Promise<StatusReply>;
}

/**
 * Queries nodes for group status, with one query in flight per node. Concurrent leader searches,
 * such as those after a node failure, share the next query.
 */
export class GroupQueries {
  readonly #view: ClusterView;
  /** The in-flight query of each link. */
  readonly #asked = new WeakMap<Link, Promise<unknown>>();
  readonly #next = new WeakMap<Link, NextQuery>();

  constructor(view: ClusterView) {
    this.#view = view;
  }

  /** Returns a connected node's status, including at least this group. Rejects if the node does not respond. */
  ask(link: Link, groupId: number): Promise<StatusReply> {
    const inFlight = this.#asked.get(link);
    if (inFlight === undefined) {
      return this.#send(link, new Set([groupId]));
    }
    let next = this.#next.get(link);
    if (next === undefined) {
      const groupIds = new Set<number>();
      const sendNext = (): Promise<StatusReply> => {
        this.#next.delete(link);
        return this.#send(link, groupIds);
      };
      next = { groupIds, response: inFlight.then(sendNext, sendNext) };
      this.#next.set(link, next);
    }
    next.groupIds.add(groupId);
    return next.response;
  }

  #send(link: Link, groupIds: ReadonlySet<number>): Promise<StatusReply> {
    const response = this.#call(link, groupIds).finally(() => {
      if (this.#asked.get(link) === response) {
        this.#asked.delete(link);
      }
    });
    this.#asked.set(link, response);
    return response;
  }

  async #call(link: Link, groupIds: ReadonlySet<number>): Promise<StatusReply> {
    let reply: StatusReply;
    try {
      reply = await askStatus(link.client, groupIds, RESPONSE_MS);
    } catch (error) {
      void this.#view.names.check(link);
      throw error;
    }
    this.#view.note(reply);
    return reply;
  }
}

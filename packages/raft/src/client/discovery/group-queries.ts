import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { decodeStatusReply, encodeGroupIds } from "../../transport/wire/status-codec.ts";
import type { StatusReply } from "../../gen/raft.ts";
import type { Link } from "./link.ts";

const RESPONSE_MS = 1000;

export interface GroupQueriesEvents {
  /** A node reported its status and that of the requested groups. */
  onStatus(reply: StatusReply): void;
  /** A connected node did not respond. */
  onSilent(link: Link): void;
}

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
  readonly #events: GroupQueriesEvents;
  /** The in-flight query of each link. */
  readonly #asked = new WeakMap<Link, Promise<unknown>>();
  readonly #next = new WeakMap<Link, NextQuery>();

  constructor(events: GroupQueriesEvents) {
    this.#events = events;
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
    const { client } = link;
    let reply: StatusReply;
    try {
      reply = await client.call(
        STATUS_COMMAND,
        0,
        RESPONSE_MS,
        encodeGroupIds,
        groupIds,
        decodeStatusReply,
      );
    } catch (error) {
      this.#events.onSilent(link);
      throw error;
    }
    this.#events.onStatus(reply);
    return reply;
  }
}

import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { decodeStatusReply, encodeGroupIds } from "../../transport/wire/status-codec.ts";
import type { StatusReply } from "../../gen/raft.ts";
import type { Link } from "./link.ts";

const RESPONSE_MS = 1000;

export interface GroupQueriesEvents {
  /** A node told about itself and the groups that it was asked about. */
  onStatus(reply: StatusReply): void;
  /** A connected node has not answered. */
  onSilent(link: Link): void;
}

/** What is to be asked of a node as soon as it has answered the question before. */
interface NextAsk {
  readonly groupIds: Set<number>;
  readonly answer: Promise<StatusReply>;
}

/**
 * Asks nodes about groups, one question at a time to each: when many groups look for their leaders at once, as after the
 * end of a node that led them, they share the next one.
 */
export class GroupQueries {
  readonly #events: GroupQueriesEvents;
  /** What is in flight, by link. */
  readonly #asked = new WeakMap<Link, Promise<unknown>>();
  readonly #next = new WeakMap<Link, NextAsk>();

  constructor(events: GroupQueriesEvents) {
    this.#events = events;
  }

  /** What a connected node says, about this group at least. Rejects when it does not answer. */
  ask(link: Link, groupId: number): Promise<StatusReply> {
    const underWay = this.#asked.get(link);
    if (underWay === undefined) {
      return this.#send(link, new Set([groupId]));
    }
    let next = this.#next.get(link);
    if (next === undefined) {
      const groupIds = new Set<number>();
      const sendNext = (): Promise<StatusReply> => {
        this.#next.delete(link);
        return this.#send(link, groupIds);
      };
      next = { groupIds, answer: underWay.then(sendNext, sendNext) };
      this.#next.set(link, next);
    }
    next.groupIds.add(groupId);
    return next.answer;
  }

  #send(link: Link, groupIds: ReadonlySet<number>): Promise<StatusReply> {
    const answer = this.#call(link, groupIds).finally(() => {
      if (this.#asked.get(link) === answer) {
        this.#asked.delete(link);
      }
    });
    this.#asked.set(link, answer);
    return answer;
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

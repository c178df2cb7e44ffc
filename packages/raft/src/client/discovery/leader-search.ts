import { Role } from "../../core/output.ts";
import { GroupQueries, type GroupQueriesEvents } from "./group-queries.ts";
import type { GroupRoute, LeaderWaiter } from "../call/client-call.ts";
import type { Endpoint, Link } from "./link.ts";

const PROBE_TIMEOUT_MS = 1000;
const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 250;
/** A group that no node has had for so long does not exist: one that is being added everywhere may be there later. */
const NO_GROUP_MS = 500;

export interface LeaderSearchEvents extends GroupQueriesEvents {
  /** Every node worth asking. */
  links(): Link[];
  /** A node was named that may not be among the links yet; true when it was not. */
  onNode(endpoint: Endpoint): boolean;
  /** All nodes are about to be asked. */
  onRound(): void;
  /** The leader is known: the calls that wait can go. */
  onLeader(route: GroupRoute, link: Link): void;
  /** None leads, but these nodes have the group. */
  onMembers(route: GroupRoute, links: readonly Link[]): void;
  /** Every node has said that it does not have the group. Resolves with nodes that are said to have it. */
  locate(groupId: number): Promise<readonly Endpoint[]>;
  /** The deadline of what waits has passed. */
  onExpired(waiter: LeaderWaiter): void;
  /** No node has the group. */
  onNoGroup(waiter: LeaderWaiter): void;
}

/**
 * Finds the leader of a group by asking every node, and holds the calls that wait for it: one search per group,
 * however many calls there are. The node that says it leads in the highest term wins; that it really leads is
 * only shown by its answers.
 */
export class LeaderSearch {
  readonly #events: LeaderSearchEvents;
  readonly #asks: GroupQueries;
  readonly #stops = new Set<() => void>();
  #isClosed = false;

  constructor(events: LeaderSearchEvents) {
    this.#events = events;
    this.#asks = new GroupQueries(events);
  }

  /** Holds a call or a stream until its route has a leader or its deadline passes. */
  wait(waiter: LeaderWaiter): void {
    const { route } = waiter;
    route.waiting.add(waiter);
    if (!route.isSearching) {
      route.isSearching = true;
      void this.#search(route);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const stop of this.#stops) {
      stop();
    }
  }

  /** Never rejects: a probe that fails is an answer like any other. */
  async #search(route: GroupRoute): Promise<void> {
    let pauseMs = FIRST_PAUSE_MS;
    let hadGroupMs = performance.now();
    while (!this.#isClosed && this.#expire(route)) {
      const { leader, members, named, isNowhere } = await this.#askAll(route);
      if (this.#isClosed) {
        break;
      }
      if (leader !== null) {
        route.isSearching = false;
        this.#events.onLeader(route, leader);
        return;
      }
      if (!isNowhere) {
        hadGroupMs = performance.now();
        this.#events.onMembers(route, members);
      } else {
        const endpoints = await this.#events.locate(route.groupId);
        if (endpoints.filter((endpoint) => this.#events.onNode(endpoint)).length > 0) {
          continue;
        }
        // Nodes that are to have it may take their time until they do.
        hadGroupMs = endpoints.length > 0 ? performance.now() : hadGroupMs;
      }
      if (performance.now() - hadGroupMs >= NO_GROUP_MS) {
        for (const call of route.takeWaiting()) {
          this.#events.onNoGroup(call);
        }
        break;
      }
      if (named.filter((endpoint) => this.#events.onNode(endpoint)).length > 0) {
        continue;
      }
      await this.#pause(Math.min(pauseMs * (0.5 + Math.random()), msToDeadline(route)));
      pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS);
    }
    route.isSearching = false;
  }

  /** Ends calls whose deadline has passed; false when none is left. */
  #expire(route: GroupRoute): boolean {
    const now = performance.now();
    for (const waiter of route.waiting) {
      if (waiter.deadlineMs <= now) {
        route.waiting.delete(waiter);
        this.#events.onExpired(waiter);
      }
    }
    return route.waiting.size > 0;
  }

  /**
   * Resolves as soon as a node says that it leads, else when all have answered or had their time, which includes
   * connecting: one that hangs holds up nobody. With the leaders that they name. A
   * newer leader among slower answers shows itself by a NOT_LEADER hint of the older one.
   */
  #askAll(route: GroupRoute): Promise<Findings> {
    this.#events.onRound();
    const links = this.#events.links();
    const timeoutMs = Math.max(1, Math.min(PROBE_TIMEOUT_MS, msToDeadline(route)));
    return new Promise((resolve) => {
      const named: Endpoint[] = [];
      const members: Link[] = [];
      let left = links.length;
      let without = 0;
      const end = (leader: Link | null): void => {
        clearTimeout(timer);
        this.#stops.delete(stop);
        resolve({ leader, members, named, isNowhere: without === links.length });
      };
      const stop = (): void => end(null);
      const timer = setTimeout(stop, timeoutMs);
      this.#stops.add(stop);
      const settle = (link: Link, answer: NodeResponse | null) => {
        left--;
        if (answer !== null && answer.leader !== null) {
          named.push(answer.leader);
        }
        if (answer?.isServing === true) {
          members.push(link);
        } else if (answer?.hasGroup === false) {
          without++;
        }
        if (answer?.leads === true) {
          end(link);
        } else if (left === 0) {
          end(null);
        }
      };
      for (const link of links) {
        this.#ask(link, route.groupId).then(
          (answer) => settle(link, answer),
          () => settle(link, null),
        );
      }
    });
  }

  /** What the node says about the group. Rejects when it cannot be reached. */
  async #ask(link: Link, groupId: number): Promise<NodeResponse> {
    await link.client.connect();
    const reply = await this.#asks.ask(link, groupId);
    const group = reply.groups.find((each) => each.groupId === groupId);
    const hasGroup = group !== undefined || reply.idleGroups.includes(groupId);
    // A group that has stopped is shown as it was then, a leader perhaps.
    const isServing = group?.stoppedCode === "";
    const leads = isServing && group.role === Role.leader;
    return { leads, hasGroup, isServing, leader: group?.leader ?? null };
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const stop = () => {
        clearTimeout(timer);
        this.#stops.delete(stop);
        resolve();
      };
      const timer = setTimeout(stop, ms);
      this.#stops.add(stop);
    });
  }
}

function msToDeadline(route: GroupRoute): number {
  let deadlineMs = Infinity;
  for (const call of route.waiting) {
    deadlineMs = Math.min(deadlineMs, call.deadlineMs);
  }
  return Math.max(0, deadlineMs - performance.now());
}

interface Findings {
  readonly leader: Link | null;
  /** Nodes that have the group. */
  readonly members: readonly Link[];
  readonly named: readonly Endpoint[];
  /** Every node has answered, and none has the group. */
  readonly isNowhere: boolean;
}

interface NodeResponse {
  readonly leads: boolean;
  readonly hasGroup: boolean;
  readonly isServing: boolean;
  readonly leader: Endpoint | null;
}

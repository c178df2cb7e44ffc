import { RpcError } from "@dt/rpc";
import { Role } from "../../core/output.ts";
import type { ClusterView } from "./cluster-view.ts";
import { GroupQueries } from "./group-queries.ts";
import type { GroupRoute, LeaderWaiter } from "../call/client-call.ts";
import { isLoginRejection } from "../call/retry-rules.ts";
import type { Endpoint, Link } from "./link.ts";
import type { Links } from "./links.ts";

const PROBE_TIMEOUT_MS = 1000;
const FIRST_PAUSE_MS = 15;
/** The fewest queries per election timeout. */
const QUERIES_PER_ELECTION = 6;
/** How long all nodes must deny having a group before it counts as missing. The group may still be starting. */
const NO_GROUP_MS = 500;

export interface LeaderSearchEvents {
  /** The leader was found, so waiting calls can proceed. */
  onLeader(route: GroupRoute, link: Link): void;
  /** No leader was found, but these nodes host the group. */
  onMembers(route: GroupRoute, links: readonly Link[]): void;
  /** The waiter's deadline has passed. */
  onExpired(waiter: LeaderWaiter): void;
  /** No node hosts the group. */
  onNoGroup(waiter: LeaderWaiter): void;
  /** No node has accepted the login for the search's `loginGraceMs`. */
  onLoginRejected(waiter: LeaderWaiter, rejection: RpcError): void;
}

/**
 * Finds a group's leader by querying all nodes, and holds the calls that wait for it. One search runs per group,
 * regardless of the number of calls. The first node that claims leadership wins; only its responses confirm the claim.
 */
export class LeaderSearch {
  readonly #links: Links;
  readonly #view: ClusterView;
  readonly #events: LeaderSearchEvents;
  readonly #asks: GroupQueries;
  readonly #loginGraceMs: number;
  readonly #stops = new Set<() => void>();
  #isClosed = false;

  /** `loginGraceMs` leaves time to renew rejected credentials before the waiters fail. */
  constructor(links: Links, view: ClusterView, events: LeaderSearchEvents, loginGraceMs: number) {
    this.#links = links;
    this.#view = view;
    this.#loginGraceMs = loginGraceMs;
    this.#events = events;
    this.#asks = new GroupQueries(view);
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

  /** A node has told a call to retry. If it is the leader, the next search backs off unless it finds another one. */
  onRejected(route: GroupRoute, link: Link | null): void {
    if (link !== null && link === route.leader) {
      const nowMs = performance.now();
      const firstMs = route.rejections?.link === link ? route.rejections.firstMs : nowMs;
      route.rejections = { link, firstMs, resumeMs: nowMs + pauseSince(firstMs, this.#links) };
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const stop of this.#stops) {
      stop();
    }
  }

  /** Never rejects. A failed probe is a normal result. */
  async #search(route: GroupRoute): Promise<void> {
    const startMs = performance.now();
    let hadGroupMs = startMs;
    while (!this.#isClosed && this.#expire(route)) {
      const { leader, members, named, isNowhere, rejection } = await this.#askAll(route, startMs);
      if (this.#isClosed) {
        break;
      }
      if (rejection !== null && performance.now() - route.loginRejectedMs >= this.#loginGraceMs) {
        // A link repeats its rejection without I/O, so a caller that retries at once would block the event loop.
        await this.#pause(FIRST_PAUSE_MS);
        route.connectError = rejection;
        route.takeWaiting().forEach((waiter) => this.#events.onLoginRejected(waiter, rejection));
        continue;
      }
      const { rejections } = route;
      const backoffMs = rejections?.link === leader ? rejections.resumeMs - performance.now() : 0;
      if (backoffMs >= 1) {
        hadGroupMs = performance.now();
        await this.#pause(Math.min(backoffMs, msToDeadline(route)));
        continue;
      }
      if (leader !== null) {
        route.isSearching = false;
        this.#events.onLeader(route, leader);
        return;
      }
      if (!isNowhere) {
        hadGroupMs = performance.now();
        this.#events.onMembers(route, members);
        if (members.length === 0) {
          this.#view.findNodes(route.groupId);
          void this.#locateMeanwhile(route);
        }
      } else {
        const endpoints = (await this.#view.locate(route.groupId)) ?? [];
        if (endpoints.filter((endpoint) => this.#links.learn(endpoint)).length > 0) {
          continue;
        }
        // The assigned nodes may need some time to start the group.
        hadGroupMs = endpoints.length > 0 ? performance.now() : hadGroupMs;
      }
      if (performance.now() - hadGroupMs >= NO_GROUP_MS) {
        for (const call of route.takeWaiting()) {
          this.#events.onNoGroup(call);
        }
        break;
      }
      if (named.filter((endpoint) => this.#links.learn(endpoint)).length > 0) {
        continue;
      }
      await this.#pause(Math.min(pauseSince(startMs, this.#links), msToDeadline(route)));
    }
    route.isSearching = false;
  }

  /** A known node that is down must not hide that a group has moved or was removed. The search does not wait, because that node may be silent. */
  async #locateMeanwhile(route: GroupRoute): Promise<void> {
    // The group may be added again before a later call starts.
    const waiters = [...route.waiting];
    const endpoints = await this.#view.locate(route.groupId);
    if (!this.#isClosed) {
      endpoints?.forEach((endpoint) => this.#links.learn(endpoint));
      for (const waiter of endpoints === null ? waiters : []) {
        if (route.waiting.delete(waiter)) {
          this.#events.onNoGroup(waiter);
        }
      }
    }
  }

  /** Fails the calls whose deadline has passed. Returns false if no waiter is left. */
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
   * Resolves as soon as a node claims leadership, or when all have responded or timed out. The timeout includes
   * connecting, so an unresponsive node does not block the search. The result includes the leaders that the nodes
   * reported. If a stale leader responds first, its NOT_LEADER hint leads to the newer one.
   */
  #askAll(route: GroupRoute, startMs: number): Promise<Findings> {
    void this.#view.names.spread();
    const links = this.#links.all();
    const endMs = performance.now() + PROBE_TIMEOUT_MS;
    const timeoutMs = (): number =>
      Math.max(1, Math.min(endMs - performance.now(), msToDeadline(route)));
    return new Promise((resolve) => {
      const named: Endpoint[] = [];
      const members: Link[] = [];
      let left = links.length;
      let without = 0;
      let connectError: RpcError | undefined;
      let rejection: RpcError | null = null;
      let isOver = false;
      const noteError = (): void => {
        const isConnected = links.some(({ client }) => client.connection !== null);
        route.connectError = isConnected ? undefined : (connectError ?? route.connectError);
        if (isConnected || (left === 0 && rejection === null)) {
          route.loginRejectedMs = Infinity;
        } else if (rejection !== null) {
          route.loginRejectedMs = Math.min(route.loginRejectedMs, performance.now());
        }
      };
      const end = (leader: Link | null): void => {
        isOver = true;
        clearTimeout(timer);
        this.#stops.delete(stop);
        noteError();
        resolve({ leader, members, named, isNowhere: without === links.length, rejection });
      };
      const stop = (): void => end(null);
      // Under load, calls expire more often than a query takes. The round must outlast them, or it never finds the leader.
      const onTimer = (): void => {
        const nowMs = performance.now();
        if (nowMs >= endMs || ![...route.waiting].some(({ deadlineMs }) => deadlineMs > nowMs)) {
          return stop();
        }
        noteError();
        this.#expire(route);
        this.#events.onMembers(route, members);
        timer = isOver ? timer : setTimeout(onTimer, timeoutMs());
      };
      let timer = setTimeout(onTimer, timeoutMs());
      this.#stops.add(stop);
      // The others can elect a leader while the round waits for a failed node.
      const askAgain = async (link: Link): Promise<void> => {
        await this.#pause(pauseSince(startMs, this.#links));
        const response = isOver ? null : await this.#ask(link, route.groupId).catch(() => null);
        if (isOver || response === null) {
          return;
        }
        if (response.leads || (response.leader !== null && this.#links.learn(response.leader))) {
          end(response.leads ? link : null);
        } else {
          void askAgain(link);
        }
      };
      const settle = (link: Link, response: NodeResponse | null) => {
        left--;
        if (response !== null && response.leader !== null) {
          named.push(response.leader);
        }
        if (response?.isServing === true) {
          members.push(link);
        } else if (response?.hasGroup === false) {
          without++;
        }
        if (response?.leads === true) {
          end(link);
        } else if (left === 0) {
          end(null);
        } else if (!isOver && response?.isServing === true) {
          void askAgain(link);
        }
      };
      for (const link of links) {
        this.#ask(link, route.groupId).then(
          (response) => settle(link, response),
          (error: unknown) => {
            // A rejected login or certificate explains more than another node that is down.
            const isVague = connectError === undefined || connectError.code === "DT_RPC_CONNECT";
            connectError = isVague && error instanceof RpcError ? error : connectError;
            rejection ??= error instanceof RpcError && isLoginRejection(error) ? error : null;
            settle(link, null);
          },
        );
      }
    });
  }

  /** Queries one node about the group. Rejects if the node is unreachable. */
  async #ask(link: Link, groupId: number): Promise<NodeResponse> {
    await link.client.awaitConnection();
    const reply = await this.#asks.ask(link, groupId);
    const group = reply.groups.find((each) => each.groupId === groupId);
    const hasGroup =
      group !== undefined || reply.idleGroups.includes(groupId) || reply.isStopping === true;
    // A stopped group reports its last role, which may be leader.
    const isServing = group?.stoppedCode === "" && !this.#view.isAbandoned(group);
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

/** The pause between two queries grows with the age of the search, so it prolongs an outage only by a fraction. */
function pauseSince(startMs: number, { electionTimeoutMs }: Links): number {
  const pauseMs = Math.max(FIRST_PAUSE_MS, (performance.now() - startMs) / 3);
  return Math.min(pauseMs, electionTimeoutMs / QUERIES_PER_ELECTION) * (0.5 + Math.random());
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
  /** The nodes that serve the group. */
  readonly members: readonly Link[];
  readonly named: readonly Endpoint[];
  /** Every node responded, and none hosts the group. */
  readonly isNowhere: boolean;
  /** A node's rejection of the login, or null. */
  readonly rejection: RpcError | null;
}

interface NodeResponse {
  readonly leads: boolean;
  readonly hasGroup: boolean;
  readonly isServing: boolean;
  readonly leader: Endpoint | null;
}

import type { Connection } from "@dt/rpc";
import { ClientCall, HANGING, type GroupRoute, type NodeSeeker } from "../call/client-call.ts";
import type { StreamAttempt } from "../stream/stream-attempt.ts";
import type { Link } from "./link.ts";
import { ping, PING_TIMEOUT_MS } from "./ping.ts";

/** Time is counted in ticks, so that a pause of this process does not count as a node's silence. */
const TICKS_PER_ELECTION = 15;
/** The ticks without input before a ping: after a new call, during long calls, and with only streams. */
const PING_TICKS = { newCall: 1, calls: 5, streams: 10 } as const;
/** When a ping is this late, new calls are held back. */
const SUSPECT_TICKS = 2;
/** When a ping is this late, the other nodes are asked. They cannot elect a leader much sooner. */
const SEARCH_TICKS = 7;
/** The most that one ping adds to the expected round trip, because the node may only have stalled. */
const ROUND_TRIP_STEP_MS = 50;

export interface SilenceWatchEvents {
  electionTimeoutMs(): number;
  /** Searches for the leader, even if one is known. */
  search(seeker: NodeSeeker): void;
  /** The node no longer counts as the leader of any group. */
  onUnresponsive(link: Link): void;
}

interface Watched {
  readonly link: Link;
  readonly connection: Connection;
  readonly streams: Set<StreamAttempt>;
  /** `connection.receivedMs` at the last tick. */
  receivedMs: number | undefined;
  quietTicks: number;
  /** The ticks since the first ping after the last input, or null before that ping. */
  pingTicks: number | null;
  isPinging: boolean;
}

/**
 * Pings quiet connections that carry calls or streams. While a node does not respond, the other nodes are asked, and streams and
 * retryable calls move as soon as one of them leads. Any other call keeps its deadline, because a paused node may still respond.
 */
export class SilenceWatch {
  readonly #events: SilenceWatchEvents;
  readonly #watched = new Map<Connection, Watched>();
  readonly #searching = new Set<GroupRoute>();
  #timer: NodeJS.Timeout | undefined;
  #tickMs = 0;

  constructor(events: SilenceWatchEvents) {
    this.#events = events;
  }

  /** Called when a call starts. Hot path. */
  onStart(link: Link, connection: Connection | null): void {
    if (connection === null || link.usedSincePing === connection) {
      return;
    }
    link.usedSincePing = connection;
    if (!this.#watched.has(connection)) {
      const state = { receivedMs: -1, quietTicks: 0, pingTicks: null, isPinging: false };
      this.#watched.set(connection, { link, connection, streams: new Set(), ...state });
      this.#schedule();
    }
  }

  addStream(attempt: StreamAttempt): void {
    this.onStart(attempt.link, attempt.connection);
    this.#watched.get(attempt.connection)?.streams.add(attempt);
  }

  removeStream(attempt: StreamAttempt): void {
    this.#watched.get(attempt.connection)?.streams.delete(attempt);
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#watched.clear();
  }

  #schedule(): void {
    if (this.#timer === undefined && this.#watched.size > 0) {
      this.#tickMs = Math.ceil(this.#events.electionTimeoutMs() / TICKS_PER_ELECTION);
      this.#timer = setTimeout(() => {
        this.#watched.forEach((watched) => this.#check(watched));
        this.#timer = undefined;
        this.#schedule();
      }, this.#tickMs).unref();
    }
  }

  #check(watched: Watched): void {
    const { link, connection } = watched;
    if (connection.receivedMs !== watched.receivedMs) {
      onInput(watched);
    } else if (connection.pendingCalls === 0 && !(link.isSuspected && connection.isOpen)) {
      this.#watched.delete(connection);
      link.usedSincePing = null;
    } else if (watched.pingTicks !== null) {
      watched.pingTicks++;
      probe(watched);
      this.#moveAttempts(watched);
    } else if (++watched.quietTicks >= ticksBeforePing(watched) && connection.isOpen) {
      watched.pingTicks = 0;
      probe(watched);
    }
  }

  /** Moves the attempts that another node can serve, and searches for the leaders of the others. */
  #moveAttempts(watched: Watched): void {
    const { link, connection, pingTicks, receivedMs } = watched;
    const lateMs = ((pingTicks ?? 0) - Math.round(link.roundTripMs / this.#tickMs)) * this.#tickMs;
    if (lateMs < SUSPECT_TICKS * this.#tickMs || connection.receivedMs !== receivedMs) {
      return;
    }
    link.suspected = connection.isOpen ? connection : link.suspected;
    const isOverdue = lateMs >= SEARCH_TICKS * this.#tickMs;
    const moves = (attempt: ClientCall | StreamAttempt): boolean => {
      if (!attempt.mayLeave(lateMs, isOverdue)) {
        return false;
      }
      const { leader } = attempt.route;
      if (attempt.takesAnyMember || (leader !== null && !leader.isSuspected)) {
        return true;
      }
      this.#search(attempt.route, watched);
      return false;
    };
    connection.cancelEach((call) => call instanceof ClientCall && moves(call), HANGING);
    [...watched.streams].filter(moves).forEach((stream) => stream.cancel(HANGING));
    if (isOverdue && link.isSuspected) {
      this.#events.onUnresponsive(link);
    }
  }

  /** If the search ends without a leader, the next tick starts another. */
  #search(route: GroupRoute, watched: Watched): void {
    if (this.#searching.has(route)) {
      return;
    }
    this.#searching.add(route);
    const end = (): void => void this.#searching.delete(route);
    this.#events.search({
      route,
      deadlineMs: performance.now() + PING_TIMEOUT_MS,
      takesAnyMember: false,
      lastLink: watched.link,
      onNode: () => {
        // The sent calls move before the held ones start.
        this.#moveAttempts(watched);
        end();
      },
      onExpired: end,
      onNoNode: end,
    });
  }
}

function ticksBeforePing({ link, connection }: Watched): number {
  const withCalls = link.usedSincePing === connection ? PING_TICKS.newCall : PING_TICKS.calls;
  return connection.pendingCalls > connection.streams.openedCount ? withCalls : PING_TICKS.streams;
}

function onInput(watched: Watched): void {
  watched.receivedMs = watched.connection.receivedMs;
  watched.quietTicks = 0;
  watched.pingTicks = null;
  if (watched.link.suspected === watched.connection) {
    watched.link.suspected = null;
  }
}

function probe(watched: Watched): void {
  const { link, connection } = watched;
  if (watched.isPinging) {
    return;
  }
  const sentMs = performance.now();
  watched.isPinging = true;
  link.usedSincePing = null;
  ping(connection, PING_TIMEOUT_MS, (isAlive) => {
    watched.isPinging = false;
    if (isAlive === true) {
      const limitMs = link.roundTripMs + ROUND_TRIP_STEP_MS;
      link.roundTripMs = Math.min(performance.now() - sentMs, limitMs);
      onInput(watched);
    } else if (isAlive === false && (connection.receivedMs ?? 0) <= sentMs) {
      // A stream has no deadline, so it counts as interrupted even without a successor. That starts its `reopenMs`.
      watched.streams.forEach((stream) => stream.cancel(HANGING));
    }
  });
}

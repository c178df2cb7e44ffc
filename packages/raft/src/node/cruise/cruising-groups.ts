// Hot path: per bundled batch. Bench: dt bench groups. No promises; closures per bundle.
import type { Clock } from "@dt/fiber";
import type { NodeId } from "../../core/message.ts";
import { ItemCursor } from "../../entry/bundle.ts";
import type { BundleLog } from "../../log/bundle-log.ts";
import type { Crowd } from "../crowd.ts";
import type { Logger } from "../logger.ts";
import { outsideCalls } from "../sessions/session-call.ts";
import type { Bundle, BundleLink, BundleReply } from "./bundle-link.ts";
import { ByGroup } from "./by-group.ts";
import { Chunks } from "./chunks.ts";
import { MAX_ROUTE_PEERS, Route, type RouteHost, type RoutePeers } from "./route.ts";

/** Its multiples fill the range from 0 to 1 evenly, however many there are. */
const GOLDEN_SECTION = 0.618;
const MIN_SHARE = 0.2;

export interface CruisingParts {
  readonly clock: Clock;
  readonly link: BundleLink;
  readonly crowd: Crowd;
  readonly logger: Logger;
  /** Of the first bundle; random, so that a reply to an earlier process fits none. */
  readonly firstNumber: number;
}

/** A member, as bundles for it see it. */
export interface ItemTaker {
  readonly groupId: number;
  /** False for an item that the leader has to send as an append. Never throws: what others have taken has to be stored. */
  takeItem(from: NodeId, item: ItemCursor, nowMs: number): boolean;
}

/** What the groups of a node share when they cruise: the routes of those that it leads, and the log of bundles. */
export class CruisingGroups implements RouteHost {
  readonly clock: Clock;
  readonly link: BundleLink;
  readonly senders = new Map<number, Route>();
  readonly chunks: Chunks = new Chunks();
  #count = 0;
  readonly #crowd: Crowd;
  readonly logger: Logger;
  readonly #members = new ByGroup<ItemTaker>();
  readonly #routes = new Map<string, Route>();
  /** That of the members. */
  #log: BundleLog | null = null;
  #number: number;
  #spread = 0;
  #failedLog: BundleLog | null = null;

  constructor({ clock, link, crowd, logger, firstNumber }: CruisingParts) {
    this.clock = clock;
    this.link = link;
    this.#crowd = crowd;
    this.logger = logger;
    this.#number = firstNumber;
  }

  /** Members that cruise. */
  get count(): number {
    return this.#count;
  }

  /** A member cruises: this gets the items for it. */
  began(taker: ItemTaker): void {
    this.#members.set(taker);
    this.#count++;
  }

  ended(member: ItemTaker): void {
    this.#members.set(member);
    if (--this.#count === 0) {
      this.chunks.release();
    }
  }

  /** False for a member that cannot cruise: its bundles would go to another log than those of the others. */
  register(member: ItemTaker, log: BundleLog): boolean {
    if (this.#members.size > 0 && log !== this.#log) {
      return false;
    }
    this.#log = log;
    this.#members.set(member);
    return true;
  }

  unregister(member: ItemTaker): void {
    this.#members.delete(member.groupId);
  }

  /** Whether bundles can go to these members now. */
  reaches({ voters, observers }: RoutePeers): boolean {
    const ids = [...voters, ...observers];
    const areAble = ids.length <= MAX_ROUTE_PEERS && ids.every((id) => this.link.knowsBundles(id));
    return areAble && this.hasRoom();
  }

  /** For a leader that joins it at once. */
  routeTo(peers: RoutePeers): Route {
    const name = `${peers.voters.join()};${peers.observers.join()}`;
    const route = this.#routes.get(name) ?? new Route(this, peers);
    this.#routes.set(name, route);
    return route;
  }

  /** How much of its time a first cruise gets: groups that begin together must not write their logs together ever after. */
  nextShare(): number {
    this.#spread = (this.#spread + GOLDEN_SECTION) % 1;
    return MIN_SHARE + (1 - MIN_SHARE) * this.#spread;
  }

  onLeft(route: Route): void {
    for (const [name, each] of this.#routes) {
      if (each === route) {
        this.#routes.delete(name);
      }
    }
  }

  nextNumber(): number {
    return this.#number++;
  }

  hasRoom(): boolean {
    return this.#log?.hasRoom() === true;
  }

  store({ buf, start, end }: Bundle, items: number, done: (isStored: boolean) => void): void {
    const log = this.#log as BundleLog;
    this.#crowd.enter(this.clock.nowMs(), items);
    log.write(buf, start, end, (err) => {
      this.#crowd.leave(items);
      if (err !== null && this.#failedLog !== log) {
        this.#failedLog = log;
        this.logger.error({ err }, "a bundle cannot be stored: each group writes by itself");
      }
      done(err === null);
    });
  }

  onReply(from: NodeId, reply: BundleReply): void {
    this.senders.get(reply.number)?.onReply(from, reply);
  }

  /** One that `isBundle`. */
  onBundle(from: NodeId, bundle: Bundle): void {
    outsideCalls(() => this.#take(from, bundle), undefined);
  }

  #take(from: NodeId, bundle: Bundle): void {
    const { number, buf, start, end } = bundle;
    const nowMs = this.clock.nowMs();
    const hasRoom = this.hasRoom();
    const taken: number[] = [];
    const refused: number[] = [];
    /** Where the refused items end. */
    const gaps = new Set<number>();
    for (const item = new ItemCursor(buf, start, end); item.next();) {
      if (hasRoom && this.#members.get(item.groupId)?.takeItem(from, item, nowMs) === true) {
        taken.push(item.groupId);
      } else {
        refused.push(item.groupId);
        gaps.add(item.end);
      }
    }
    if (taken.length === 0) {
      this.link.sendBundleReply(from, { number, refused });
      return;
    }
    this.store(gaps.size === 0 ? bundle : without(bundle, gaps), taken.length, (isStored) =>
      this.link.sendBundleReply(from, {
        number,
        refused: isStored ? refused : [...refused, ...taken],
      }),
    );
  }
}

/** Leaves out the items that end at these places: what was refused must not come back after a crash. */
function without({ number, buf, start, end }: Bundle, gaps: ReadonlySet<number>): Bundle {
  const items: Buffer[] = [];
  for (const item = new ItemCursor(buf, start, end); item.next();) {
    if (!gaps.has(item.end)) {
      items.push(item.bytes());
    }
  }
  const rest = Buffer.concat(items);
  return { number, buf: rest, start: 0, end: rest.length };
}

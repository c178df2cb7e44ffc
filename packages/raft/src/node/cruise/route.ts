// Hot path: per bundled batch. Bench: dt bench groups. No promises; closures per bundle.
import type { Clock } from "@dt/fiber";
import type { CruiseAck } from "../../core/cruise.ts";
import type { NodeId } from "../../core/message.ts";
import { quorumSize } from "../../core/quorum.ts";
import { ItemCursor, type ItemOwner } from "../../entry/bundle.ts";
import { outsideCalls } from "../sessions/session-call.ts";
import { type BuiltBundle, BundleBuilder } from "./bundle-builder.ts";
import type { Bundle, BundleLink, BundleReply } from "./bundle-link.ts";

/** A bit stands for each member. */
export const MAX_ROUTE_PEERS = 16;

/** The leader of a group that cruises. */
export interface RouteUser extends ItemOwner {
  /** The last entry of it that every member has stored; 0 for none. */
  storedIndex: number;
  /** When that entry left, or the cruise began. */
  storedMs: number;
  /** Its oldest item that was not committed is. */
  commit(item: ItemCursor, tookMs: number): void;
  /** Ends its cruise: it leaves the route. */
  end(): void;
}

/** The other members of a group whose leader is a voter. */
export interface RoutePeers {
  readonly voters: readonly NodeId[];
  readonly observers: readonly NodeId[];
}

/** What the routes of a node share. */
export interface RouteHost {
  readonly clock: Clock;
  readonly link: BundleLink;
  /** Who has sent the bundles that wait for a reply, by their numbers. */
  readonly senders: Map<number, Route>;
  nextNumber(): number;
  hasRoom(): boolean;
  store(bundle: Bundle, items: number, done: (isStored: boolean) => void): void;
  /** No group uses it any more, and none will. */
  onLeft(route: Route): void;
}

interface SentBundle extends BuiltBundle<RouteUser> {
  readonly number: number;
  readonly sentMs: number;
  /** Members that have it durably: a bit for each peer, and above them one for this node. */
  stored: number;
  /** Voters among them. */
  votes: number;
  isCommitted: boolean;
}

/**
 * The groups that this node leads with the same other members. What they get in one turn of the event loop is one bundle: one
 * message to each member, one write, one reply of each, and one count of the quorum.
 */
export class Route {
  /** Takes entries after `open`. */
  readonly builder: BundleBuilder<RouteUser> = new BundleBuilder();
  /** When the first entry of this turn came, by both clocks. */
  nowMs = 0;
  wallMs = 0;
  readonly #host: RouteHost;
  /** The voters first. */
  readonly #peers: readonly NodeId[];
  readonly #otherVoters: number;
  readonly #quorum: number;
  readonly #users = new Set<RouteUser>();
  #isOpen = false;
  /** Those that not every member has stored, and those behind them; oldest first. */
  #sent: SentBundle[] = [];

  constructor(host: RouteHost, { voters, observers }: RoutePeers) {
    this.#host = host;
    this.#peers = [...voters, ...observers];
    this.#otherVoters = voters.length;
    this.#quorum = quorumSize(voters.length + 1);
  }

  /** When the oldest bundle left that a member has not stored; Infinity for none. */
  get oldestMs(): number {
    return this.#sent[0]?.sentMs ?? Infinity;
  }

  join(user: RouteUser): void {
    this.#users.add(user);
  }

  leave(user: RouteUser): void {
    if (!this.#users.delete(user) || this.#users.size > 0) {
      return;
    }
    this.#sent.splice(0).forEach((sent) => this.#forget(sent));
    if (!this.#isOpen) {
      this.builder.release();
    }
    this.#host.onLeft(this);
  }

  /** Before entries are added: they leave at the end of this turn of the event loop. */
  open(): void {
    if (!this.#isOpen) {
      this.#isOpen = true;
      this.nowMs = this.#host.clock.nowMs();
      this.wallMs = this.#host.clock.wallMs();
      outsideCalls(this.#defer, this.#flush);
    }
  }

  /** A bundle is lost or late: every group goes on with messages of its own. */
  giveUp(): void {
    for (const user of this.#users) {
      user.end();
    }
  }

  /** How far the members have acknowledged the entries of a group; not those that have acknowledged none. */
  acksOf(user: RouteUser): CruiseAck[] {
    const acks = this.#peers.map((id) => ({ id, index: user.storedIndex, heardMs: user.storedMs }));
    for (const { owners, lastIndexes, stored, sentMs } of this.#sent) {
      const lastIndex = lastIndexes[owners.lastIndexOf(user)] ?? 0;
      for (const [at, ack] of lastIndex === 0 ? [] : acks.entries()) {
        if ((stored & (1 << at)) !== 0) {
          ack.index = lastIndex;
          ack.heardMs = sentMs;
        }
      }
    }
    return acks.filter(({ index }) => index > 0);
  }

  onReply(from: NodeId, { number, refused }: BundleReply): void {
    const sent = this.#sent.find((each) => each.number === number);
    const at = this.#peers.indexOf(from);
    if (sent === undefined || at < 0 || (sent.stored & (1 << at)) !== 0) {
      return;
    }
    if (refused.length > 0) {
      // Before the reply counts: what a cruise hears after its end means nothing.
      const groupIds = new Set(refused);
      sent.owners.filter(({ groupId }) => groupIds.has(groupId)).forEach((user) => user.end());
    }
    this.#count(sent, at);
  }

  readonly #defer = (work: () => void): void => this.#host.clock.defer(work);

  /** Also what no cruise waits for any more is stored: the next one of its group goes on behind it. */
  readonly #flush = (): void => {
    const host = this.#host;
    if (!host.hasRoom()) {
      this.giveUp();
    }
    for (const built of this.builder.take()) {
      if (this.#users.size === 0) {
        const { memory, end, owners } = built;
        host.store({ number: 0, buf: memory.buf, start: 0, end }, owners.length, () => {});
        memory.release();
      } else {
        this.#send(built);
      }
    }
    this.#isOpen = false;
    if (this.#users.size === 0) {
      this.builder.release();
    }
  };

  #send({ memory, end, owners, lastIndexes }: BuiltBundle<RouteUser>): void {
    const host = this.#host;
    const number = host.nextNumber();
    const sentMs = this.nowMs;
    const sent = {
      memory,
      end,
      owners,
      lastIndexes,
      number,
      sentMs,
      stored: 0,
      votes: 0,
      isCommitted: false,
    };
    const bundle = { number, buf: memory.buf, start: 0, end };
    this.#sent.push(sent);
    host.senders.set(number, this);
    host.store(bundle, owners.length, (isStored) => {
      if (isStored) {
        this.#count(sent, this.#peers.length);
      } else {
        this.giveUp();
      }
    });
    if (!this.#peers.every((id) => host.link.sendBundle(id, bundle))) {
      this.giveUp();
    }
  }

  /** The member at this place has stored the bundle. */
  #count(sent: SentBundle, at: number): void {
    sent.stored |= 1 << at;
    sent.votes += at < this.#otherVoters || at === this.#peers.length ? 1 : 0;
    outsideCalls(this.#advance, undefined);
  }

  /** Whoever is answered may end cruises, and with the last one the route. */
  readonly #advance = (): void => {
    const nowMs = this.#host.clock.nowMs();
    for (const sent of this.#sent) {
      if (sent.votes < this.#quorum) {
        break;
      }
      if (!sent.isCommitted) {
        sent.isCommitted = true;
        commitAll(sent, nowMs - sent.sentMs);
      }
    }
    const all = (2 << this.#peers.length) - 1;
    while (this.#sent[0]?.stored === all) {
      const sent = this.#sent.shift() as SentBundle;
      const { owners, lastIndexes } = sent;
      for (let i = 0; i < owners.length; i++) {
        const owner = owners[i] as RouteUser;
        owner.storedIndex = lastIndexes[i] as number;
        owner.storedMs = sent.sentMs;
      }
      this.#forget(sent);
    }
  };

  #forget({ number, memory }: SentBundle): void {
    this.#host.senders.delete(number);
    memory.release();
  }
}

function commitAll({ memory, end, owners }: SentBundle, tookMs: number): void {
  const items = new ItemCursor(memory.buf, 0, end);
  for (let i = 0; items.next(); i++) {
    (owners[i] as RouteUser).commit(items, tookMs);
  }
}

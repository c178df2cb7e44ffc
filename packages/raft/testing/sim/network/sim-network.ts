import { describeMessage } from "../describe.ts";
import type { EventQueue } from "../runtime/event-queue.ts";
import type { SimRandom } from "../runtime/sim-random.ts";
import type { SimTrace } from "../runtime/sim-trace.ts";
import { MessageKind, type Message, type NodeId, type Append } from "../../../src/core/message.ts";
import { scanRecords } from "../../../src/entry/entry-batch.ts";
import { ensure } from "../runtime/sim-failure.ts";

/** The behavior of one direction of a link. */
export interface LinkFaults {
  readonly delayMinMs: number;
  readonly delayMaxMs: number;
  /** The fraction of messages that are lost. */
  readonly lossRate: number;
  /** The fraction of messages that arrive twice. */
  readonly duplicateRate: number;
  /** Preserves the send order, like a TCP connection. */
  readonly ordered: boolean;
}

/** An ordered, lossless link with a delay of 1 to 5 ms. */
export const GOOD_LINK: LinkFaults = {
  delayMinMs: 1,
  delayMaxMs: 5,
  lossRate: 0,
  duplicateRate: 0,
  ordered: true,
};

/** The capacity of a clogged link. Further messages are dropped and reported. */
const CLOGGED_MESSAGES = 200;

/** A filter that selects messages. */
export type MessageMatch = (message: Message) => boolean;

/** The message counters of a `SimNetwork`. */
export interface NetworkCounts {
  sent: number;
  delivered: number;
  lost: number;
  duplicated: number;
  reordered: number;
  /** Dropped by a cut link. */
  cut: number;
  /** Delayed by a clogged link. */
  clogged: number;
}

interface LinkState {
  faults: LinkFaults;
  isCut: boolean;
  /** The deliveries queued in a clogged link, oldest first; null if it is not clogged. */
  waiting: (() => void)[] | null;
  /** The latest arrival time scheduled so far. */
  lastArrivalMs: number;
  /** Incremented to drop the messages in flight. */
  epoch: number;
}

/** Receives the messages and loss reports of a `SimNetwork`. */
export interface NetworkPort {
  deliver(message: Message): void;
  /** Reports that a message from `from` to `to` was lost on a cut link. */
  unreachable(from: NodeId, to: NodeId): void;
}

/** The upper bound of simulated node ids. */
const MAX_NODES = 1 << 16;

/**
 * Simulates the links between all pairs of nodes, with separate faults for each direction. Messages can be
 * held for scripted delivery. Messages already in flight when a link is cut still arrive.
 */
export class SimNetwork {
  readonly counts: NetworkCounts = {
    sent: 0,
    delivered: 0,
    lost: 0,
    duplicated: 0,
    reordered: 0,
    cut: 0,
    clogged: 0,
  };
  /** The held messages in send order. */
  held: Message[] = [];
  /** Every message sent since `record`, or null while nothing is recorded. */
  recorded: Message[] | null = null;
  readonly #queue: EventQueue;
  readonly #random: SimRandom;
  readonly #trace: SimTrace;
  readonly #port: NetworkPort;
  /** By sender and receiver, see `#link`. */
  readonly #links = new Map<number, LinkState>();
  #defaults: LinkFaults;
  #holds: MessageMatch | null = null;

  constructor(
    queue: EventQueue,
    random: SimRandom,
    trace: SimTrace,
    port: NetworkPort,
    faults: LinkFaults,
  ) {
    this.#queue = queue;
    this.#random = random;
    this.#trace = trace;
    this.#port = port;
    this.#defaults = faults;
  }

  send(message: Message): void {
    this.counts.sent++;
    this.recorded?.push(message);
    if (this.#holds?.(message) === true) {
      this.held.push(message);
      return;
    }
    const { from, to } = message;
    if (!this.carry(from, to, () => this.inject(message))) {
      this.#trace.add(this.#queue.nowMs, `lost ${describeMessage(message)}`);
    }
  }

  /** Calls `arrive` with the delay, duplication and loss of a message sent now. Returns false for a random loss. */
  carry(from: NodeId, to: NodeId, arrive: () => void): boolean {
    const link = this.#link(from, to);
    if (link.isCut) {
      this.counts.cut++;
      this.#port.unreachable(from, to);
      return true;
    }
    if (link.waiting !== null) {
      if (link.waiting.length < CLOGGED_MESSAGES) {
        this.counts.clogged++;
        link.waiting.push(arrive);
      } else {
        this.counts.lost++;
        this.#port.unreachable(from, to);
      }
      return true;
    }
    if (this.#random.chance(link.faults.lossRate)) {
      this.counts.lost++;
      return false;
    }
    this.#transmit(link, arrive);
    if (this.#random.chance(link.faults.duplicateRate)) {
      this.counts.duplicated++;
      this.#transmit(link, arrive);
    }
    return true;
  }

  /** Delivers a message immediately, regardless of the state of the link. */
  inject(message: Message): void {
    this.counts.delivered++;
    this.#port.deliver(wireCopy(message));
  }

  /** Starts to record sent messages. Returns the live list. */
  record(): Message[] {
    this.recorded = [];
    return this.recorded;
  }

  /** Holds all future messages that match. Replaces the previous filter. */
  hold(matches: MessageMatch): void {
    this.#holds = matches;
  }

  /** Removes and returns the held messages that match. */
  take(matches: MessageMatch = () => true): Message[] {
    const taken = this.held.filter(matches);
    this.held = this.held.filter((message) => !taken.includes(message));
    return taken;
  }

  /** Delivers the held messages that match in send order, and returns their number. */
  deliverHeld(matches: MessageMatch = () => true): number {
    const taken = this.take(matches);
    for (const message of taken) {
      this.inject(message);
    }
    return taken.length;
  }

  /** Ends `hold`. Messages that are already held stay held until they are delivered or taken. */
  unhold(): void {
    this.#holds = null;
  }

  /** Sets the faults of one direction. */
  setLink(from: NodeId, to: NodeId, faults: Partial<LinkFaults>): void {
    const link = this.#link(from, to);
    link.faults = { ...link.faults, ...faults };
  }

  /** Sets the faults of every link, overriding earlier settings. */
  setAllLinks(faults: LinkFaults): void {
    this.#defaults = faults;
    for (const link of this.#links.values()) {
      link.faults = faults;
    }
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#link(from, to).isCut;
  }

  /** Drops every message sent to a node so far, including recorded and held ones. */
  loseAllTo(to: NodeId): void {
    this.held = this.held.filter((message) => message.to !== to);
    const others = this.recorded?.filter((message) => message.to !== to) ?? [];
    this.recorded?.splice(0, Infinity, ...others);
    for (const [key, link] of this.#links) {
      if (key % MAX_NODES === to) {
        link.epoch++;
        link.waiting &&= [];
      }
    }
  }

  cutOneWay(from: NodeId, to: NodeId): void {
    this.#link(from, to).isCut = true;
    this.#trace.add(this.#queue.nowMs, `cut ${from}>${to}`);
  }

  /** Cuts every link between the two sides, both ways. */
  cut(left: readonly NodeId[], right: readonly NodeId[]): void {
    for (const a of left) {
      for (const b of right) {
        this.cutOneWay(a, b);
        this.cutOneWay(b, a);
      }
    }
  }

  /** Queues the messages in one direction until `unclog`, as if the receiver had stopped reading. */
  clog(from: NodeId, to: NodeId): void {
    this.#link(from, to).waiting ??= [];
    this.#trace.add(this.#queue.nowMs, `clog ${from}>${to}`);
  }

  /** Sends the queued messages in a burst, in order. */
  unclog(from: NodeId, to: NodeId): void {
    this.#trace.add(this.#queue.nowMs, `unclog ${from}>${to}`);
    this.#flow(this.#link(from, to));
  }

  healOneWay(from: NodeId, to: NodeId): void {
    this.#link(from, to).isCut = false;
    this.#trace.add(this.#queue.nowMs, `heal ${from}>${to}`);
  }

  /** Ends every cut and every clog. */
  heal(): void {
    for (const link of this.#links.values()) {
      link.isCut = false;
      this.#flow(link);
    }
    this.#trace.add(this.#queue.nowMs, "heal all");
  }

  #flow(link: LinkState): void {
    const waiting = link.waiting ?? [];
    link.waiting = null;
    for (const arrive of waiting) {
      this.#transmit(link, arrive);
    }
  }

  #transmit(link: LinkState, arrive: () => void): void {
    const { delayMinMs, delayMaxMs, ordered } = link.faults;
    let arrivalMs = this.#queue.nowMs + this.#random.between(delayMinMs, delayMaxMs);
    if (arrivalMs < link.lastArrivalMs) {
      if (ordered) {
        arrivalMs = link.lastArrivalMs;
      } else {
        this.counts.reordered++;
      }
    }
    link.lastArrivalMs = Math.max(link.lastArrivalMs, arrivalMs);
    const { epoch } = link;
    this.#queue.at(arrivalMs, () => {
      if (epoch === link.epoch) {
        arrive();
      } else {
        this.counts.lost++;
      }
    });
  }

  #link(from: NodeId, to: NodeId): LinkState {
    const key = from * MAX_NODES + to;
    let link = this.#links.get(key);
    if (link === undefined) {
      link = { faults: this.#defaults, isCut: false, waiting: null, lastArrivalMs: 0, epoch: 0 };
      this.#links.set(key, link);
    }
    return link;
  }
}

/**
 * Copies a message as its receiver would decode it. It shares no objects with the sender, and
 * batches are rebuilt by scanning their records.
 */
function wireCopy(message: Message): Message {
  return message.kind === MessageKind.append ? copyAppend(message) : { ...message };
}

function copyAppend(message: Append): Append {
  const [first] = message.batches;
  if (first === undefined) {
    return { ...message, batches: [] };
  }
  const bytes = Buffer.concat(message.batches.map((batch) => batch.bytes));
  const { prevIndex, prevTerm } = message;
  const run = scanRecords(bytes, 0, bytes.length, prevIndex, prevTerm, first.prevChain);
  ensure(
    run.fault === null,
    "wire",
    () =>
      `append ${message.from}>${message.to} after ${prevTerm}:${prevIndex} has ` +
      `invalid records: ${JSON.stringify(run.fault)}`,
  );
  return { ...message, batches: run.batches };
}

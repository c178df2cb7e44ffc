import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { encodeGroupIds } from "../../transport/wire/status-codec.ts";
import { ClientCall, HANGING, type GroupRoute } from "../call/client-call.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";

const LOOK_MS = 100;
/** A node that has answered a question, but no call, is asked again after so many looks. */
const LOOKS_BETWEEN = 5;
const RESPONSE_MS = 1000;
/** No group has this id: the node is asked for itself alone. */
const NO_GROUP: ReadonlySet<number> = new Set([0]);
/** A node that has not answered a question for so many looks hangs. */
const HANGING_LOOKS = 2;

/** A node that has calls and answers none. */
interface Silence {
  /** Of the link, when it was last looked at. */
  readonly answers: number;
  looks: number;
  isAsked: boolean;
  /** Looks since the node was asked; 0 when it has answered. */
  unanswered: number;
}

/**
 * Looks whether nodes that have calls answer at all: a node that does is busy, or its handler takes its time. From one that
 * hangs, calls that can be repeated are taken back. A write that has left waits for its answer, since it must not be
 * repeated; but those that come after it need not go to a node that hangs while another one leads.
 */
export class LeaderWatch {
  readonly #links: Links;
  readonly #routes: () => Iterable<GroupRoute>;
  #timer: NodeJS.Timeout | null = null;
  #silences = new Map<Link, Silence>();

  constructor(links: Links, routes: () => Iterable<GroupRoute>) {
    this.#links = links;
    this.#routes = routes;
  }

  /** A call starts. */
  onStart(): void {
    if (this.#timer === null) {
      this.#timer = setInterval(() => this.#look(), LOOK_MS);
      this.#timer.unref();
    }
  }

  close(): void {
    clearInterval(this.#timer ?? undefined);
  }

  /** Ends the looks when no node has calls. */
  #look(): void {
    const silences = new Map<Link, Silence>();
    for (const link of this.#links.all()) {
      const { connection } = link.client;
      // Streams may be quiet for long; StreamWatch looks after them.
      if (connection !== null && connection.pendingCalls > connection.streams.openedCount) {
        const { answers } = link;
        const before = this.#silences.get(link);
        const silence =
          before?.answers === answers
            ? before
            : { answers, looks: 0, isAsked: false, unanswered: 0 };
        silences.set(link, silence);
        if (silence === before) {
          this.#onSilent(link, silence);
        }
      }
    }
    this.#silences = silences;
    if (silences.size === 0) {
      clearInterval(this.#timer ?? undefined);
      this.#timer = null;
    }
  }

  #onSilent(link: Link, silence: Silence): void {
    if (silence.isAsked) {
      silence.unanswered++;
    } else if (silence.unanswered > 0 || silence.looks++ % LOOKS_BETWEEN === 0) {
      silence.isAsked = true;
      void this.#ask(link, silence);
    }
    if (silence.unanswered >= HANGING_LOOKS) {
      const nowMs = performance.now();
      link.client.connection?.cancelEach(
        (call) => call instanceof ClientCall && call.isImpatient(nowMs),
        HANGING,
      );
    }
  }

  /** Never rejects. */
  async #ask(link: Link, silence: Silence): Promise<void> {
    const { answers } = link;
    try {
      await link.client.call(STATUS_COMMAND, 0, RESPONSE_MS, encodeGroupIds, NO_GROUP, () => null);
      silence.unanswered = 0;
    } catch {
      for (const route of this.#routes()) {
        if (route.leader === link && link.answers === answers) {
          route.leader = null;
        }
      }
    }
    silence.isAsked = false;
  }
}

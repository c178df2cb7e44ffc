import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { encodeGroupIds } from "../../transport/wire/status-codec.ts";
import { ClientCall, HANGING, type GroupRoute } from "../call/client-call.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";

const LOOK_MS = 100;
/** The number of checks between probes of a node that responds to probes but not to calls. */
const LOOKS_BETWEEN = 5;
const RESPONSE_MS = 1000;
/** No group has this id, so the node reports only its own status. */
const NO_GROUP: ReadonlySet<number> = new Set([0]);
/** A node is unresponsive if a probe is still pending after this many checks. */
const HANGING_LOOKS = 2;

/** The state of a node that has pending calls and responds to none of them. */
interface Silence {
  /** The link's response count at the last check. */
  readonly answers: number;
  looks: number;
  isAsked: boolean;
  /** Checks since the probe was sent; 0 once the node has responded. */
  unanswered: number;
}

/**
 * Probes nodes whose calls make no progress. A node that responds to the probe is only busy. For an
 * unresponsive node, retryable calls are cancelled and sent elsewhere. A non-retryable write that
 * was already sent keeps waiting, but later calls search for the leader again.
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

  /** Called when a call starts. */
  onStart(): void {
    if (this.#timer === null) {
      this.#timer = setInterval(() => this.#look(), LOOK_MS);
      this.#timer.unref();
    }
  }

  close(): void {
    clearInterval(this.#timer ?? undefined);
  }

  /** Stops the timer when no node has pending calls. */
  #look(): void {
    const silences = new Map<Link, Silence>();
    for (const link of this.#links.all()) {
      const { connection } = link.client;
      // Streams may be idle for long periods. StreamWatch monitors them.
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

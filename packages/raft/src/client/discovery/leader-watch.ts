import { STATUS_COMMAND } from "../../transport/wire/commands.ts";
import { encodeGroupIds } from "../../transport/wire/status-codec.ts";
import { ClientCall, HANGING, type GroupRoute } from "../call/client-call.ts";
import type { Link } from "./link.ts";
import type { Links } from "./links.ts";

const CHECK_MS = 100;
/** The number of checks between probes of a node that responds to probes but not to calls. */
const CHECKS_BETWEEN_PROBES = 5;
const RESPONSE_MS = 1000;
/** No group has this id, so the node reports only its own status. */
const NO_GROUP: ReadonlySet<number> = new Set([0]);
/** A node is unresponsive if a probe is still pending after this many checks. */
const UNRESPONSIVE_CHECKS = 2;

/** The state of a node that has pending calls and responds to none of them. */
interface Silence {
  /** The link's response count at the last check. */
  readonly responses: number;
  checks: number;
  isProbing: boolean;
  /** Checks since the probe was sent; 0 once the node has responded. */
  pendingChecks: number;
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
      this.#timer = setInterval(() => this.#check(), CHECK_MS);
      this.#timer.unref();
    }
  }

  close(): void {
    clearInterval(this.#timer ?? undefined);
  }

  /** Stops the timer when no node has pending calls. */
  #check(): void {
    const silences = new Map<Link, Silence>();
    for (const link of this.#links.all()) {
      const { connection } = link.client;
      // Streams may be idle for long periods. StreamWatch monitors them.
      if (connection !== null && connection.pendingCalls > connection.streams.openedCount) {
        const { responses } = link;
        const before = this.#silences.get(link);
        const silence =
          before?.responses === responses
            ? before
            : { responses, checks: 0, isProbing: false, pendingChecks: 0 };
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
    if (silence.isProbing) {
      silence.pendingChecks++;
    } else if (silence.pendingChecks > 0 || silence.checks++ % CHECKS_BETWEEN_PROBES === 0) {
      silence.isProbing = true;
      void this.#ask(link, silence);
    }
    if (silence.pendingChecks >= UNRESPONSIVE_CHECKS) {
      const nowMs = performance.now();
      link.client.connection?.cancelEach(
        (call) => call instanceof ClientCall && call.isImpatient(nowMs),
        HANGING,
      );
    }
  }

  /** Never rejects. */
  async #ask(link: Link, silence: Silence): Promise<void> {
    const { responses } = link;
    try {
      await link.client.call(STATUS_COMMAND, 0, RESPONSE_MS, encodeGroupIds, NO_GROUP, () => null);
      silence.pendingChecks = 0;
    } catch {
      for (const route of this.#routes()) {
        if (route.leader === link && link.responses === responses) {
          route.leader = null;
        }
      }
    }
    silence.isProbing = false;
  }
}

import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { NodeClient } from "@dt/cluster/internal";
import type { RaftServer } from "@dt/raft";
import type { LoadSlot } from "../../../gen/monitor.ts";
import { askEach } from "../ask-nodes.ts";
import { currentSlot, KEPT_SLOTS } from "./load-history.ts";

/** Poll often, because a node's load just before a failure is the most interesting. */
const POLL_MS = 10_000;
/** A node may report its last slots late. */
const SEEN_AGAIN = 2;

/** Copies of the other nodes' load history for the last hour, which remain available when those nodes are down. */
export class LoadCopies {
  readonly #nodeId: number;
  readonly #client: NodeClient;
  readonly #raft: RaftServer;
  readonly #timer: NodeJS.Timeout;
  readonly #slots = new Map<number, readonly LoadSlot[]>();
  /** The slot at which the next poll starts. 0 before the first poll, which also fetches the peers' copies. */
  #seen = 0;
  #isPolling = false;

  constructor(nodeId: number, client: NodeClient, raft: RaftServer) {
    this.#nodeId = nodeId;
    this.#client = client;
    this.#raft = raft;
    this.#timer = setInterval(() => void this.#poll(), POLL_MS);
    this.#timer.unref();
  }

  /** All slots, each with its node id. */
  get all(): LoadSlot[] {
    return [...this.#slots.values()].flat();
  }

  /** Fills the gaps in a node's own report from the copies. */
  complete(nodeId: number, reported: readonly LoadSlot[], afterSlot: number): LoadSlot[] {
    const known = new Set(reported.map(({ slot }) => slot));
    const copies = this.#slots.get(nodeId) ?? [];
    return [...copies.filter(({ slot }) => slot > afterSlot && !known.has(slot)), ...reported];
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Never rejects. */
  async #poll(): Promise<void> {
    const group = this.#raft.group(CONFIG_GROUP_ID);
    const members = group?.configuration.members ?? [];
    const others = members.filter(({ nodeId }) => nodeId !== this.#nodeId);
    if (this.#isPolling || others.length === 0) {
      return;
    }
    this.#isPolling = true;
    const now = currentSlot();
    const question = { afterSlot: this.#seen, copies: this.#seen === 0 };
    const replies = await askEach(this.#client, others, (monitor) => monitor.load(question));
    for (const [at, { nodeId }] of others.entries()) {
      const byNode = Map.groupBy(replies[at]?.slots ?? [], (slot) => slot.nodeId || nodeId);
      byNode.forEach((slots, of) => this.#add(of, slots));
    }
    this.#seen = replies.some((reply) => reply !== null) ? now - SEEN_AGAIN : this.#seen;
    this.#isPolling = false;
  }

  /** New slots replace the stored ones from the same slot on, which also handles a clock that was set back. */
  #add(nodeId: number, slots: readonly LoadSlot[]): void {
    const [first] = slots;
    const oldest = currentSlot() - KEPT_SLOTS;
    const kept = (this.#slots.get(nodeId) ?? []).filter(
      ({ slot }) => slot >= oldest && slot < (first?.slot ?? Infinity),
    );
    this.#slots.set(nodeId, [...kept, ...slots.map((slot) => ({ ...slot, nodeId }))]);
  }
}

import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { NodeClient } from "@dt/cluster/internal";
import type { RaftServer } from "@dt/raft";
import type { LoadSlot } from "../../../gen/monitor.ts";
import { askEach } from "../ask-nodes.ts";
import { currentSlot, KEPT_SLOTS } from "./load-history.ts";

/** What a node has answered right before it failed is what somebody wants to see. */
const LOOK_MS = 10_000;
/** A node may be late with its last slots. */
const SEEN_AGAIN = 2;

/** What the other nodes have answered within the last hour: it is still here when they are not. */
export class LoadCopies {
  readonly #nodeId: number;
  readonly #client: NodeClient;
  readonly #raft: RaftServer;
  readonly #timer: NodeJS.Timeout;
  readonly #slots = new Map<number, readonly LoadSlot[]>();
  /** Where the next look begins; 0 before the first one, which also takes the copies of the others. */
  #seen = 0;
  #isLooking = false;

  constructor(nodeId: number, client: NodeClient, raft: RaftServer) {
    this.#nodeId = nodeId;
    this.#client = client;
    this.#raft = raft;
    this.#timer = setInterval(() => void this.#look(), LOOK_MS);
    this.#timer.unref();
  }

  /** Each with the node that it is of. */
  get all(): LoadSlot[] {
    return [...this.#slots.values()].flat();
  }

  /** What a node says of itself, with what it has forgotten or cannot say. */
  complete(nodeId: number, said: readonly LoadSlot[], afterSlot: number): LoadSlot[] {
    const known = new Set(said.map(({ slot }) => slot));
    const copies = this.#slots.get(nodeId) ?? [];
    return [...copies.filter(({ slot }) => slot > afterSlot && !known.has(slot)), ...said];
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Never rejects. */
  async #look(): Promise<void> {
    const group = this.#raft.group(CONFIG_GROUP_ID);
    const members = group?.configuration.members ?? [];
    const others = members.filter(({ nodeId }) => nodeId !== this.#nodeId);
    if (this.#isLooking || others.length === 0) {
      return;
    }
    this.#isLooking = true;
    const now = currentSlot();
    const question = { afterSlot: this.#seen, copies: this.#seen === 0 };
    const replies = await askEach(this.#client, others, (monitor) => monitor.load(question));
    for (const [at, { nodeId }] of others.entries()) {
      const byNode = Map.groupBy(replies[at]?.slots ?? [], (slot) => slot.nodeId || nodeId);
      byNode.forEach((slots, of) => this.#add(of, slots));
    }
    this.#seen = replies.some((reply) => reply !== null) ? now - SEEN_AGAIN : this.#seen;
    this.#isLooking = false;
  }

  /** Those that come again, or all when a clock was set back, take the place of what is here. */
  #add(nodeId: number, slots: readonly LoadSlot[]): void {
    const [first] = slots;
    const oldest = currentSlot() - KEPT_SLOTS;
    const kept = (this.#slots.get(nodeId) ?? []).filter(
      ({ slot }) => slot >= oldest && slot < (first?.slot ?? Infinity),
    );
    this.#slots.set(nodeId, [...kept, ...slots.map((slot) => ({ ...slot, nodeId }))]);
  }
}

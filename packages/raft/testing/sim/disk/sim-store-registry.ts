import type { NodeId } from "../../../src/core/message.ts";
import type { StoreRegistry, StoreStart } from "../../../src/transport/handshake/store-registry.ts";
import type { EventQueue } from "../runtime/event-queue.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { SimRandom } from "../runtime/sim-random.ts";

/**
 * Simulates a data directory's record of store ids and starts, both its own and those of its peers. An
 * update is visible immediately and durable one sync later, unless the process dies first.
 */
export class SimStoreRegistry implements StoreRegistry {
  readonly #queue: EventQueue;
  readonly #random: SimRandom;
  readonly #disk: SimDisk;
  #ownStore: string;
  #ownStart: StoreStart;
  #known = new Map<NodeId, string>();
  #durable = new Map<NodeId, string>();
  #knownStarts = new Map<NodeId, StoreStart>();
  #durableStarts = new Map<NodeId, StoreStart>();
  /** The identity that was lost in the last wipe. */
  #lost: { readonly store: string; readonly start: StoreStart } | null = null;
  /** Incremented when the process dies, which discards its in-flight updates. */
  #epoch = 0;

  constructor(queue: EventQueue, random: SimRandom, disk: SimDisk) {
    this.#queue = queue;
    this.#random = random;
    this.#disk = disk;
    this.#ownStore = drawId(random, 4);
    this.#ownStart = { number: 1, ids: [drawId(random, 2)] };
  }

  /** The start of the running process, or of the next one. */
  get ownStart(): StoreStart {
    return this.#ownStart;
  }

  knownStart(nodeId: NodeId): StoreStart | null {
    return this.#knownStarts.get(nodeId) ?? null;
  }

  rememberStart(nodeId: NodeId, start: StoreStart): void {
    this.#knownStarts.set(nodeId, start);
    this.#later(() => this.#durableStarts.set(nodeId, start));
  }

  get ownStore(): string {
    return this.#ownStore;
  }

  knownStore(nodeId: NodeId): string | null {
    return this.#known.get(nodeId) ?? null;
  }

  /** Whether this node's record of the peer's store and current start would survive a crash now. */
  isDurable(nodeId: NodeId, other: SimStoreRegistry): boolean {
    const start = this.#durableStarts.get(nodeId);
    return this.#durable.has(nodeId) && start?.number === other.ownStart.number;
  }

  remember(nodeId: NodeId, store: string): void {
    this.#known.set(nodeId, store);
    this.#later(() => this.#durable.set(nodeId, store));
  }

  #later(keep: () => void): void {
    const epoch = this.#epoch;
    const { syncMinMs, syncMaxMs } = this.#disk.timing;
    this.#queue.after(this.#random.between(syncMinMs, syncMaxMs), () => {
      if (epoch === this.#epoch) {
        keep();
      }
    });
  }

  /** Reverts to the durable state after the process died, and counts the next start. */
  reopen(): void {
    this.#epoch++;
    this.#known = new Map(this.#durable);
    this.#knownStarts = new Map(this.#durableStarts);
    this.#countStart(this.#ownStart);
  }

  /** Deletes the directory. The next process creates a new one. */
  wipe(): void {
    this.#lost = { store: this.#ownStore, start: this.#ownStart };
    this.#durable.clear();
    this.#durableStarts.clear();
    this.reopen();
    this.#ownStore = drawId(this.#random, 4);
    this.#countStart({ number: 0, ids: [] });
  }

  /** After `wipe`: restores the directory as it was before the last process started. */
  putBack(): void {
    if (this.#lost !== null) {
      const { store, start } = this.#lost;
      this.#ownStore = store;
      this.#countStart({ number: start.number - 2, ids: start.ids.slice(2) });
    }
  }

  #countStart({ number, ids }: StoreStart): void {
    const latest = [drawId(this.#random, 2), ...ids].slice(0, 16);
    this.#ownStart = { number: number + 1, ids: latest };
  }
}

/** Returns 8 hexadecimal digits per word. */
function drawId(random: SimRandom, words: number): string {
  return Array.from({ length: words }, () => random.bits().toString(16).padStart(8, "0")).join("");
}

import type { NodeId } from "../../src/core/message.ts";
import {
  NEW_WITNESS,
  type WitnessResponse,
  type WitnessCall,
  type WitnessState,
} from "../../src/core/witness/witness-record.ts";
import type { EventQueue } from "./runtime/event-queue.ts";
import type { SimMachine } from "./sim-machine.ts";
import type { SimRandom } from "./runtime/sim-random.ts";
import type { SimTrace } from "./runtime/sim-trace.ts";

/** The faults of calls to the simulated witness store. */
export interface StoreFaults {
  readonly delayMaxMs: number;
  /** The probability that a request is lost, and separately that its response is lost. */
  readonly lossRate: number;
  /** The probability that a request is executed long after its caller has timed out. */
  readonly lateRate: number;
}

/** A simulated witness store, which can be slow, lose requests and responses, and be unreachable. */
export class SimWitness {
  /** The id of the initial witness. */
  readonly id: NodeId;
  /** By witness. */
  readonly states = new Map<NodeId, WitnessState>();
  #nextId: NodeId;
  readonly #queue: EventQueue;
  readonly #random: SimRandom;
  readonly #trace: SimTrace;
  /** The host's timeout for a call. */
  readonly #timeoutMs: number;
  readonly #cut = new Set<NodeId>();
  faults: StoreFaults;
  /** The number of swaps that made a witness follow a leader, and of those that released it. */
  follows = 0;
  releases = 0;

  constructor(
    id: NodeId,
    parts: { queue: EventQueue; random: SimRandom; trace: SimTrace; timeoutMs: number },
  ) {
    this.id = id;
    this.#nextId = id + 1;
    this.states.set(id, { record: NEW_WITNESS, version: 1 });
    this.#queue = parts.queue;
    this.#random = parts.random;
    this.#trace = parts.trace;
    this.#timeoutMs = parts.timeoutMs;
    this.faults = { delayMaxMs: parts.timeoutMs / 20, lossRate: 0, lateRate: 0 };
  }

  /** Creates the record of a new witness that is not in any configuration yet. */
  create(): NodeId {
    const id = this.#nextId++;
    this.states.set(id, { record: NEW_WITNESS, version: 1 });
    return id;
  }

  /** Deletes the records of all other, former witnesses. An old copy of a disk may still refer to them. */
  keepOnly(ids: readonly NodeId[]): void {
    for (const id of this.states.keys()) {
      if (!ids.includes(id)) {
        this.states.delete(id);
      }
    }
  }

  cut(ids: readonly NodeId[]): void {
    ids.forEach((id) => this.#cut.add(id));
  }

  heal(): void {
    this.#cut.clear();
  }

  /** Every call gets a response, if necessary with an unknown outcome. */
  call(from: NodeId, call: WitnessCall, onResponse: (response: WitnessResponse) => void): void {
    const { witness, number } = call;
    let hasResponse = false;
    const response = (state: WitnessState | null, isSwapped: boolean): void => {
      if (!hasResponse) {
        hasResponse = true;
        onResponse({ witness, number, state, isSwapped });
      }
    };
    this.#queue.after(this.#timeoutMs, () => response(null, false));
    if (this.#isLost(from)) {
      return;
    }
    const isLate = this.#random.chance(this.faults.lateRate);
    const delayMs = isLate
      ? this.#random.between(this.#timeoutMs, 4 * this.#timeoutMs)
      : this.#random.between(0, this.faults.delayMaxMs);
    this.#queue.after(delayMs, () => {
      const isSwapped = this.#execute(from, call);
      const state = this.states.get(witness) ?? null;
      if (!this.#isLost(from)) {
        const backMs = this.#random.between(0, this.faults.delayMaxMs);
        this.#queue.after(backMs, () => response(state, isSwapped));
      }
    });
  }

  /** Returns the witnesses that voted for this node in `term`. */
  votersFor({ stores }: SimMachine, term: number): NodeId[] {
    return this.#idsOf(
      ({ record }) => record.term === term && record.leader?.storeId === stores.ownStore,
    );
  }

  /** Returns the witnesses that follow the leader of `term` and count as having its durable entries. */
  followersOf(leader: SimMachine, term: number): NodeId[] {
    const following = this.#idsOf(({ record }) => record.index === Infinity);
    return this.votersFor(leader, term).filter((id) => following.includes(id));
  }

  #idsOf(holds: (state: WitnessState) => boolean): NodeId[] {
    return [...this.states].filter(([, state]) => holds(state)).map(([id]) => id);
  }

  #execute(from: NodeId, { witness, swap }: WitnessCall): boolean {
    if (swap === null || swap.version !== this.states.get(witness)?.version) {
      return false;
    }
    this.states.set(witness, { record: swap.record, version: swap.version + 1 });
    const { term, index } = swap.record;
    if (index === Infinity) {
      this.follows++;
    } else {
      this.releases++;
    }
    const what = index === Infinity ? "follows" : `ends at ${term}:${index} of`;
    this.#trace.add(this.#queue.nowMs, `witness ${witness} ${what} n${from} in t${term}`);
    return true;
  }

  #isLost(from: NodeId): boolean {
    return this.#cut.has(from) || this.#random.chance(this.faults.lossRate);
  }
}

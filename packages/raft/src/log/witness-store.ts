import {
  NEW_WITNESS,
  type WitnessRecord,
  type WitnessState,
} from "../core/witness/witness-record.ts";

/** Identifies a witness record. Each witness of each incarnation of a group has its own. */
export interface WitnessKey {
  readonly groupId: number;
  readonly incarnation: number;
  /** The witness's node id. */
  readonly witness: number;
}

/** The result of `WitnessStore.swap`. */
export interface WitnessSwap {
  readonly isSwapped: boolean;
  /** The state after the operation; null if no record exists. */
  readonly state: WitnessState | null;
}

/**
 * Stores the witness records of many two-replica groups, for example in another Raft group. Both
 * replicas must be able to reach it, and it must never undo an acknowledged swap. A rejected call
 * has an unknown outcome and may still take effect.
 */
export interface WitnessStore {
  /** A linearizable read. Returns null if no record exists. */
  read(witnessKey: WitnessKey): Promise<WitnessState | null>;
  /** Compare-and-set: stores `record` only if the current version is `version`. */
  swap(witnessKey: WitnessKey, version: number, record: WitnessRecord): Promise<WitnessSwap>;
  /**
   * Creates the record of a new witness, before its group or the configuration that adds it. An existing record is left
   * unchanged. Never recreate the record of a witness that has voted, because its votes would be lost.
   */
  create(witnessKey: WitnessKey): Promise<void>;
}

/** An in-memory witness store for tests and for groups whose data is also in memory. */
export class MemoryWitnessStore implements WitnessStore {
  readonly #states = new Map<string, WitnessState>();

  read(witnessKey: WitnessKey): Promise<WitnessState | null> {
    return Promise.resolve(this.#states.get(keyOf(witnessKey)) ?? null);
  }

  swap(witnessKey: WitnessKey, version: number, record: WitnessRecord): Promise<WitnessSwap> {
    const key = keyOf(witnessKey);
    const state = this.#states.get(key) ?? null;
    if (state === null || state.version !== version) {
      return Promise.resolve({ isSwapped: false, state });
    }
    const next = { record, version: version + 1 };
    this.#states.set(key, next);
    return Promise.resolve({ isSwapped: true, state: next });
  }

  create(witnessKey: WitnessKey): Promise<void> {
    const key = keyOf(witnessKey);
    if (!this.#states.has(key)) {
      this.#states.set(key, { record: NEW_WITNESS, version: 1 });
    }
    return Promise.resolve();
  }
}

function keyOf({ groupId, incarnation, witness }: WitnessKey): string {
  return `${groupId}/${incarnation}/${witness}`;
}

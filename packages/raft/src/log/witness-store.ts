import {
  NEW_WITNESS,
  type WitnessRecord,
  type WitnessState,
} from "../core/witness/witness-record.ts";

/** Which record: every life of a group has its own, and so has every witness that it ever had. */
export interface WitnessKey {
  readonly groupId: number;
  readonly incarnation: number;
  /** The witness's node id. */
  readonly witness: number;
}

export interface WitnessSwap {
  readonly isSwapped: boolean;
  /** What stands there afterwards; null when there is no record. */
  readonly state: WitnessState | null;
}

/**
 * Keeps the records of witnesses for the two replicas of many groups, where both reach it and no acknowledged swap is ever
 * undone: in another raft group, say. Calls that reject have an unknown outcome; they may still take effect.
 */
export interface WitnessStore {
  /** Linearizable. Null when there is no record. */
  read(witnessKey: WitnessKey): Promise<WitnessState | null>;
  /** Puts `record` in place of the state with this version, or changes nothing. */
  swap(witnessKey: WitnessKey, version: number, record: WitnessRecord): Promise<WitnessSwap>;
  /**
   * Makes the record of a new witness, before its group or the configuration that names it begins. One that is there stays
   * as it is. Never call it for a witness that has voted: its word would be forgotten.
   */
  create(witnessKey: WitnessKey): Promise<void>;
}

/** For tests, and for groups whose data is in memory, too. */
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

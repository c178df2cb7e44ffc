/** Identifies one run of one store. It is unique unless the data directory was copied while the store was running. */
export interface StoreRun {
  readonly storeId: string;
  /** The number of times that the store has been started. */
  readonly starts: number;
}

/**
 * The complete state of a witness: its last entry is that of `leader` at `index` in `term`. The
 * record is kept in an external store and is changed only by compare-and-set.
 */
export interface WitnessRecord {
  readonly term: number;
  /** Null if the witness has never followed a leader. */
  readonly leader: StoreRun | null;
  /** Infinity while the witness follows the leader. It then counts as having all of the leader's durable entries. */
  readonly index: number;
}

/**
 * Marks a record that an operator wrote to let the named leader continue with its current log. No
 * other record has this index.
 */
export const FORCED_INDEX = 0;

/** The initial record of a witness. Create it before the configuration that adds the witness. */
export const NEW_WITNESS: WitnessRecord = Object.freeze({ term: 0, leader: null, index: Infinity });

/** A witness record and its version in the store. */
export interface WitnessState {
  readonly record: WitnessRecord;
  /** Changes with every swap, even if the record stays the same. */
  readonly version: number;
}

/** A request to the witness store. The host must respond to each, if necessary with an unknown outcome. */
export interface WitnessCall {
  /** Node id of the witness. */
  readonly witness: number;
  readonly number: number;
  /** Null for a read. Otherwise a compare-and-set: the record is stored only if the version matches. */
  readonly swap: { readonly version: number; readonly record: WitnessRecord } | null;
}

export interface WitnessResponse {
  readonly witness: number;
  readonly number: number;
  /** The current state. Null if no record exists, or if the state and the outcome of the swap are unknown. */
  readonly state: WitnessState | null;
  /** The swap definitely succeeded. */
  readonly isSwapped: boolean;
}

/** One run of one store: no other run has the same name, unless its directory was copied while it ran. */
export interface StoreRun {
  readonly storeId: string;
  /** Counts the starts of the store. */
  readonly starts: number;
}

/**
 * All that a witness remembers: its last entry is that of `leader` at `index`, in `term`. It is kept elsewhere and changes only
 * by compare-and-set.
 */
export interface WitnessRecord {
  readonly term: number;
  /** Null: it has followed nobody yet. */
  readonly leader: StoreRun | null;
  /** Infinity: it follows, and has at every moment what the leader has durably. */
  readonly index: number;
}

/** Index of a record by which an operator has the leader that it names go on with what that has. No other record has it. */
export const FORCED_INDEX = 0;

/** The record of a witness that is new to a group, made before the configuration that names it. */
export const NEW_WITNESS: WitnessRecord = Object.freeze({ term: 0, leader: null, index: Infinity });

/** A record as it stands in its store. */
export interface WitnessState {
  readonly record: WitnessRecord;
  /** Another one after each swap, also after one that changed nothing. */
  readonly version: number;
}

/** A question to the store of a witness's record. The host answers each, at the latest with an unknown outcome. */
export interface WitnessCall {
  /** Which witness; its node id. */
  readonly witness: number;
  readonly number: number;
  /** Null: a read. Else the record takes the place of the state with this version, or nothing happens. */
  readonly swap: { readonly version: number; readonly record: WitnessRecord } | null;
}

export interface WitnessResponse {
  readonly witness: number;
  readonly number: number;
  /** What stands there now; null = not known, also whether the swap took place, or no record is there. */
  readonly state: WitnessState | null;
  /** The swap took place, certainly. */
  readonly isSwapped: boolean;
}

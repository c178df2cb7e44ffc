import type { NodeId } from "../message.ts";
import { NEW_WITNESS, type WitnessCall, type WitnessState } from "../witness/witness-record.ts";

/** A call on its way to the store of the witness's record. */
export interface SentCall {
  readonly from: NodeId;
  readonly call: WitnessCall;
  /** The caller knows of no answer yet; else it has given it up, or is gone, and the call may still take effect. */
  readonly isAwaited: boolean;
}

export const FIRST_STATE: WitnessState = { record: NEW_WITNESS, version: 1 };

/** What stands in the store after a call. */
export function stateAfter(state: WitnessState, { swap }: WitnessCall): WitnessState {
  return swap !== null && swap.version === state.version
    ? { record: swap.record, version: state.version + 1 }
    : state;
}

export function describeState(value: WitnessState | SentCall | null): string {
  return JSON.stringify(value, (_key, part: unknown) => (part === Infinity ? "all" : part));
}

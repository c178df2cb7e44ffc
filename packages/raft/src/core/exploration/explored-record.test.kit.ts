import type { NodeId } from "../message.ts";
import { NEW_WITNESS, type WitnessCall, type WitnessState } from "../witness/witness-record.ts";

/** A call in flight to the witness store. */
export interface SentCall {
  readonly from: NodeId;
  readonly call: WitnessCall;
  /** False if the caller has abandoned the call or crashed. The call may still take effect. */
  readonly isAwaited: boolean;
}

export const FIRST_STATE: WitnessState = { record: NEW_WITNESS, version: 1 };

/** The store's state after a call. */
export function stateAfter(state: WitnessState, { swap }: WitnessCall): WitnessState {
  return swap !== null && swap.version === state.version
    ? { record: swap.record, version: state.version + 1 }
    : state;
}

export function describeState(value: WitnessState | SentCall | null): string {
  return JSON.stringify(value, (_key, part: unknown) => (part === Infinity ? "all" : part));
}

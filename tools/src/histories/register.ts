import type { Operation } from "./operation.ts";

/** The value of a key, or null if it does not exist. */
export type RegisterState = string | null;

/** The operation is impossible in the given state. */
export const ILLEGAL: unique symbol = Symbol("illegal");

/** Returns the state after `operation`, or `ILLEGAL` if its result contradicts `state`. */
export function applyTo(
  state: RegisterState,
  operation: Operation,
): RegisterState | typeof ILLEGAL {
  const isKnown = operation.outcome === "ok";
  switch (operation.op) {
    case "get":
      return operation.found === state ? state : ILLEGAL;
    case "put":
      return operation.value;
    case "delete":
      return null;
    case "cas": {
      const matches = operation.expected === state;
      if (isKnown && operation.swapped !== matches) {
        return ILLEGAL;
      }
      return matches ? operation.value : state;
    }
  }
}

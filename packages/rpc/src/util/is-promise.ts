import { ignore } from "@dt/codec/internal";

/** Whether a function of the program has answered with something to wait for. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    "then" in value &&
    typeof value.then === "function"
  );
}

/** Where no promise can be waited for: when this is one, its failure concerns nobody. */
export function forget(value: unknown): void {
  if (isPromise(value)) {
    value.then(undefined, ignore);
  }
}

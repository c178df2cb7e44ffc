import { ignore } from "@dt/codec/internal";

/** Whether an application function returned a thenable. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    "then" in value &&
    typeof value.then === "function"
  );
}

/** Ignores the rejection of a promise that cannot be awaited. Does nothing for other values. */
export function forget(value: unknown): void {
  if (isPromise(value)) {
    value.then(undefined, ignore);
  }
}

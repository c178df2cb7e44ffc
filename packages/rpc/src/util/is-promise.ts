import { ignore, isPromise } from "@dt/codec/internal";

export { isPromise };

/** Ignores the rejection of a promise that cannot be awaited. Does nothing for other values. */
export function forget(value: unknown): void {
  if (isPromise(value)) {
    value.then(undefined, ignore);
  }
}

/** Called once, with the signal. */
export type AbortListener = (signal: AbortSignal) => void;

/** The listeners of each signal that calls are waiting on. */
const listenersOf = new WeakMap<AbortSignal, Set<AbortListener>>();

const notifyAll = ({ target }: Event): void => {
  const signal = target as AbortSignal;
  const listeners = listenersOf.get(signal) ?? [];
  for (const listener of listeners) {
    listener(signal);
  }
  listenersOf.delete(signal);
};

/**
 * Adds an abort listener to a signal that many calls share, using a single event listener for all. An `EventTarget`
 * compares each new listener with all existing ones. Idempotent.
 */
export function listenForAbort(signal: AbortSignal, listener: AbortListener): void {
  let listeners = listenersOf.get(signal);
  if (listeners === undefined) {
    listeners = new Set();
    listenersOf.set(signal, listeners);
    signal.addEventListener("abort", notifyAll, { once: true });
  }
  listeners.add(listener);
}

/** Removes a listener added by `listenForAbort`. */
export function forgetAbort(signal: AbortSignal, listener: AbortListener): void {
  const listeners = listenersOf.get(signal);
  if (listeners?.delete(listener) === true && listeners.size === 0) {
    listenersOf.delete(signal);
    signal.removeEventListener("abort", notifyAll);
  }
}

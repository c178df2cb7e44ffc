/** Called once, with the signal. */
export type AbortListener = (signal: AbortSignal) => void;

/** Of the signals that calls wait for now. */
const listenersOf = new WeakMap<AbortSignal, Set<AbortListener>>();

const tellAll = ({ target }: Event): void => {
  const signal = target as AbortSignal;
  const listeners = listenersOf.get(signal) ?? [];
  for (const listener of listeners) {
    listener(signal);
  }
  listenersOf.delete(signal);
};

/**
 * For a signal that many calls share: all of them are one event listener. An `EventTarget` compares each new listener with
 * all that it has, and Node 22 warns of a leak from the eleventh on. Adding a listener twice is adding it once.
 */
export function listenForAbort(signal: AbortSignal, listener: AbortListener): void {
  let listeners = listenersOf.get(signal);
  if (listeners === undefined) {
    listeners = new Set();
    listenersOf.set(signal, listeners);
    signal.addEventListener("abort", tellAll, { once: true });
  }
  listeners.add(listener);
}

/** The call has ended. */
export function forgetAbort(signal: AbortSignal, listener: AbortListener): void {
  const listeners = listenersOf.get(signal);
  if (listeners?.delete(listener) === true && listeners.size === 0) {
    listenersOf.delete(signal);
    signal.removeEventListener("abort", tellAll);
  }
}

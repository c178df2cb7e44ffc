/** The deadline of a wait. It only ends tests that would hang, so it allows for a very slow machine. */
export const TIMEOUT_MS = 60_000;

/** The pause between probes is a tenth of the time waited so far, up to this limit. */
const MAX_PAUSE_MS = 20;

// A test may replace the global timers and clock with fake ones.
const { setTimeout, clearTimeout, setImmediate } = globalThis;
const now = performance.now.bind(performance);

type NotYet = false | null | undefined;
/** Excludes `void`, because a probe that returns nothing would never end the wait. */
type Done = NonNullable<unknown>;
type Probe<T> = () => T | NotYet | PromiseLike<T | NotYet>;
/** What the test waits for. A function is called only for the error message. */
type Subject = string | (() => string);

/**
 * Calls `probe` until it returns something other than `false`, `null` or `undefined`, and resolves with that value.
 * Rejects if the probe throws. Also rejects at the deadline, even if the probe never settles.
 */
export function until<T extends Done>(probe: Probe<T>): Promise<T>;
export function until<T extends Done>(
  what: Subject,
  probe: Probe<T>,
  timeoutMs?: number,
): Promise<T>;
export async function until<T extends Done>(
  first: Subject | Probe<T>,
  second?: Probe<T>,
  timeoutMs: number = TIMEOUT_MS,
): Promise<T> {
  const probe = second ?? (first as Probe<T>);
  const what = second === undefined ? () => String(probe) : (first as Subject);
  // The error is created here, so that its stack shows the caller.
  const timeout = new Error();
  const { promise: deadline, reject } = Promise.withResolvers<never>();
  // Without a reference, the timer does not disturb a probe that counts the active resources.
  const timer = setTimeout(reject, timeoutMs, timeout).unref();
  const startMs = now();
  try {
    for (;;) {
      const value = await Promise.race([probe(), deadline]);
      if (value !== false && value !== null && value !== undefined) {
        return value;
      }
      await Promise.race([pause((now() - startMs) / 10), deadline]);
    }
  } catch (error) {
    if (error === timeout) {
      const subject = typeof what === "string" ? what : what();
      timeout.message = `timed out after ${timeoutMs} ms waiting for: ${subject}`;
    }
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    if (ms < 1) {
      setImmediate(resolve);
    } else {
      setTimeout(resolve, Math.min(ms, MAX_PAUSE_MS));
    }
  });
}

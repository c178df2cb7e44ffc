import { useEffect, useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";
import { isUserActive } from "../api/user-activity.ts";

export interface Polled<T> {
  /** The last answer; null before the first one. */
  readonly value: T | null;
  /** Why there is no newer one. */
  readonly error: ApiError | null;
}

/** Pages that nobody uses ask so much less often, and least where an answer takes much work. */
const IDLE_PAUSES = 5;
const IDLE_SHARE = 1 / 500;
const MOST_IDLE_MS = 30_000;

/**
 * Asks again and again while the page is looked at, and at once when somebody comes back to it. `load` must stay the same
 * function.
 */
export function usePolled<T>(load: (last: T | null) => Promise<T>, pauseMs: number): Polled<T> {
  const [state, setState] = useState<Polled<T>>({ value: null, error: null });
  useEffect(() => {
    let isOver = false;
    let isAsking = false;
    let last: T | null = null;
    let timer = 0;
    /** Until then a page that nobody uses is quiet. */
    let restMs = 0;
    const look = async (): Promise<void> => {
      isAsking = true;
      window.clearTimeout(timer);
      const startMs = performance.now();
      let error: ApiError | null = null;
      try {
        last = await load(last);
      } catch (failure) {
        error = asApiError(failure);
      }
      isAsking = false;
      const endMs = performance.now();
      const workMs = Math.min(MOST_IDLE_MS, (endMs - startMs) / IDLE_SHARE);
      restMs = endMs + Math.max(IDLE_PAUSES * pauseMs, workMs);
      if (!isOver) {
        setState({ value: last, error });
        timer = window.setTimeout(wait, pauseMs);
      }
    };
    const wait = (): void => {
      if (document.hidden) {
        return;
      }
      if (isUserActive() || performance.now() >= restMs) {
        void look();
      } else {
        timer = window.setTimeout(wait, pauseMs);
      }
    };
    const turn = (): void => {
      if (!document.hidden && !isAsking) {
        void look();
      }
    };
    document.addEventListener("visibilitychange", turn);
    turn();
    return () => {
      isOver = true;
      window.clearTimeout(timer);
      document.removeEventListener("visibilitychange", turn);
    };
  }, [load, pauseMs]);
  return state;
}

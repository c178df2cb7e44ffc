import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";

export interface Polled<T> {
  /** The latest response, or null before the first one. */
  readonly value: T | null;
  /** The error of the latest request, if it failed. */
  readonly error: ApiError | null;
  /** When the value arrived, by `performance.now()`. */
  readonly atMs: number;
  /** The request in flight has taken so long that the node may have stopped. */
  readonly isLate: boolean;
  /** Polls as soon as possible. Resolves when a request that started after this call has completed. */
  readonly refresh: () => Promise<void>;
}

const LATE_MS = 5000;
/** The node logs denied requests, and permissions rarely change. */
const DENIED_MS = 30_000;

/**
 * Polls while the page is visible, and immediately when it becomes visible again. Only a request
 * detects a failure, so an idle page polls too. `load` must be a stable function.
 */
export function usePolled<T>(load: (last: T | null) => Promise<T>, pauseMs: number): Polled<T> {
  const [state, setState] = useState<Omit<Polled<T>, "refresh">>({
    value: null,
    error: null,
    atMs: 0,
    isLate: false,
  });
  const waiting = useRef<(() => void)[]>([]);
  const wake = useRef(() => {});
  const refresh = useCallback(
    () =>
      new Promise<void>((resolve) => {
        waiting.current.push(resolve);
        wake.current();
      }),
    [],
  );
  useEffect(() => {
    let isOver = false;
    let isAsking = false;
    let last: T | null = null;
    let timer = 0;
    const poll = async (): Promise<void> => {
      isAsking = true;
      window.clearTimeout(timer);
      const served = waiting.current.splice(0);
      timer = window.setTimeout(() => setState((now) => ({ ...now, isLate: true })), LATE_MS);
      let error: ApiError | null = null;
      try {
        last = await load(last);
      } catch (failure) {
        error = asApiError(failure);
        last = error.status === 403 ? null : last;
      }
      window.clearTimeout(timer);
      isAsking = false;
      const endMs = performance.now();
      if (!isOver) {
        setState((now) =>
          error === null || error.status === 403
            ? { value: last, error, atMs: endMs, isLate: false }
            : { ...now, error, isLate: false },
        );
        const nextMs = error?.status === 403 ? DENIED_MS : pauseMs;
        timer = window.setTimeout(turn, waiting.current.length > 0 ? 0 : nextMs);
      }
      served.forEach((resolve) => resolve());
    };
    const turn = (): void => {
      if (!document.hidden && !isAsking && !isOver) {
        void poll();
      }
    };
    document.addEventListener("visibilitychange", turn);
    wake.current = turn;
    turn();
    return () => {
      isOver = true;
      window.clearTimeout(timer);
      document.removeEventListener("visibilitychange", turn);
    };
  }, [load, pauseMs]);
  return { ...state, refresh };
}

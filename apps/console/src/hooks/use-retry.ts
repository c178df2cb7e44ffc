import { useEffect, useRef } from "preact/hooks";
import type { ApiError } from "../api/client.ts";

const FIRST_PAUSE_MS = 1000;
const LONGEST_PAUSE_MS = 30_000;

/** Retries with backoff after a transient error: no response, or a server error such as during startup. */
export function useRetry(error: ApiError | null, again: () => void): void {
  const pauseMs = useRef(FIRST_PAUSE_MS);
  useEffect(() => {
    if (error === null) {
      pauseMs.current = FIRST_PAUSE_MS;
      return;
    }
    if (error.status > 0 && error.status < 500) {
      return;
    }
    const timer = window.setTimeout(again, pauseMs.current);
    pauseMs.current = Math.min(LONGEST_PAUSE_MS, 2 * pauseMs.current);
    return () => window.clearTimeout(timer);
  }, [error]);
}

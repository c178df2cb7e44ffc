import { useCallback, useEffect } from "preact/hooks";
import { addressOf, ask, hasSessionEnded, LOGGED_IN, LOGGED_OUT } from "../api/client.ts";
import { usePolled, type Polled } from "./use-polled.ts";
import { useRetry } from "./use-retry.ts";

/** A watch does not report that the quorum was lost or has returned. */
const POLL_MS = 5000;
/** Minimum time between two change notifications. */
const PAUSE_MS = 500;
/** Initial and maximum delay before a rejected watch is retried. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;

/** Keeps a response up to date. `watchOf` returns the URL of the watch that reports its changes, if there is one. */
export function useLive<T>(path: string, watchOf: (value: T) => string | null): Polled<T> {
  const polled = usePolled(
    useCallback(() => ask<T>(path), [path]),
    POLL_MS,
  );
  const url = polled.value === null ? null : watchOf(polled.value);
  const refresh = (): void => void polled.refresh();
  useRetry(polled.error, refresh);
  useEffect(() => (url === null ? undefined : watch(url, refresh)), [url]);
  return polled;
}

/**
 * Calls `onChange` when the watched keys may have changed, while the page is visible. Returns a function that
 * stops the watch. The watch pauses briefly after each change, so that a busy tree does not flood the page.
 */
function watch(url: string, onChange: () => void): () => void {
  let source: EventSource | null = null;
  let timer = 0;
  let retryMs = RETRY_MS;
  const rest = (): void => {
    source?.close();
    window.clearTimeout(timer);
  };
  const follow = (): void => {
    rest();
    const opened = new EventSource(addressOf(url));
    source = opened;
    opened.addEventListener("open", () => {
      retryMs = RETRY_MS;
      // Changes before the watch opened were not reported.
      onChange();
    });
    opened.addEventListener("message", () => {
      rest();
      timer = window.setTimeout(turn, PAUSE_MS);
    });
    opened.addEventListener("error", () => {
      // The reload reveals the cause. The browser reconnects automatically, unless the server rejected the request.
      onChange();
      if (opened.readyState === EventSource.CLOSED) {
        timer = window.setTimeout(turn, retryMs);
        retryMs = Math.min(MAX_RETRY_MS, 2 * retryMs);
      }
    });
  };
  const turn = (): void => (document.hidden || hasSessionEnded() ? rest() : follow());
  const events = ["visibilitychange", LOGGED_OUT, LOGGED_IN];
  events.forEach((name) => window.addEventListener(name, turn, true));
  turn();
  return () => {
    events.forEach((name) => window.removeEventListener(name, turn, true));
    rest();
  };
}

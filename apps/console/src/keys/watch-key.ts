import { keyPath } from "../api/client.ts";

/** Minimum time between two change notifications. */
const PAUSE_MS = 500;
/** Initial and maximum delay before a rejected watch is retried. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;

/**
 * Calls `onChange` when the key or its descendants may have changed, while the page is visible. Returns a function that
 * stops the watch. The watch pauses briefly after each change, so that a busy tree does not flood the page.
 */
export function watchKey(key: string, onChange: () => void): () => void {
  let source: EventSource | null = null;
  let timer = 0;
  let retryMs = RETRY_MS;
  const rest = (): void => {
    source?.close();
    window.clearTimeout(timer);
  };
  const follow = (): void => {
    rest();
    const opened = new EventSource(`/v1/watch/${keyPath(key)}?recursive`);
    source = opened;
    opened.addEventListener("open", () => {
      retryMs = RETRY_MS;
      // Changes before the watch opened were not reported.
      onChange();
    });
    opened.addEventListener("message", () => {
      rest();
      timer = window.setTimeout(follow, PAUSE_MS);
    });
    opened.addEventListener("error", () => {
      // The reload reveals the cause. The browser reconnects automatically, unless the server rejected the request.
      onChange();
      if (opened.readyState === EventSource.CLOSED) {
        timer = window.setTimeout(follow, retryMs);
        retryMs = Math.min(MAX_RETRY_MS, 2 * retryMs);
      }
    });
  };
  const turn = (): void => (document.hidden ? rest() : follow());
  document.addEventListener("visibilitychange", turn);
  turn();
  return () => {
    document.removeEventListener("visibilitychange", turn);
    rest();
  };
}

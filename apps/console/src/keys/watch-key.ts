import { keyPath } from "../api/client.ts";

/** Between a change and the next one that a page hears of. */
const PAUSE_MS = 500;
/** Until a watch that the server has refused is asked for again: at first, and at most. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;

/**
 * Calls `onChange` when something at the key or below it may have changed, while the page is looked at. Returns what ends that.
 * Of a busy tree a page hears now and then: after each change it does not listen for a moment.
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
      // Nobody has told what was written before.
      onChange();
    });
    opened.addEventListener("message", () => {
      rest();
      timer = window.setTimeout(follow, PAUSE_MS);
    });
    opened.addEventListener("error", () => {
      // A look says why it has ended. The browser opens it again by itself, but not when the server has refused it.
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

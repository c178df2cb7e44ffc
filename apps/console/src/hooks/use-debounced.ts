import { useEffect, useState } from "preact/hooks";

const PAUSE_MS = 300;

/** Debounces a string, so that not every keystroke sends a request. */
export function useDebounced(text: string): string {
  const [debounced, setDebounced] = useState(text);
  useEffect(() => {
    const timer = window.setTimeout(() => setDebounced(text), PAUSE_MS);
    return () => window.clearTimeout(timer);
  }, [text]);
  return debounced;
}

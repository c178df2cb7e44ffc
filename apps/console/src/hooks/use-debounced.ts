import { useEffect, useState } from "preact/hooks";

const PAUSE_MS = 300;

/** A text once it has stayed the same for a moment: the servers need not hear of each key that is pressed. */
export function useDebounced(text: string): string {
  const [debounced, setDebounced] = useState(text);
  useEffect(() => {
    const timer = window.setTimeout(() => setDebounced(text), PAUSE_MS);
    return () => window.clearTimeout(timer);
  }, [text]);
  return debounced;
}

import { useEffect, useState } from "preact/hooks";

const PAUSE_MS = 300;

/** A text once it has stayed the same for a moment: the servers need not hear of each key that is pressed. */
export function useRested(text: string): string {
  const [rested, setRested] = useState(text);
  useEffect(() => {
    const timer = window.setTimeout(() => setRested(text), PAUSE_MS);
    return () => window.clearTimeout(timer);
  }, [text]);
  return rested;
}

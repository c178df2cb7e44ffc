import { useEffect, useState } from "preact/hooks";

/** `performance.now()` of about this second, for what counts down. */
export function useClock(): number {
  const [nowMs, setNowMs] = useState(performance.now());
  useEffect(() => {
    const timer = window.setInterval(() => setNowMs(performance.now()), 1000);
    return () => window.clearInterval(timer);
  }, []);
  return nowMs;
}

import { useEffect, useState } from "preact/hooks";

/** Returns `performance.now()`, updated every second, for countdowns. */
export function useClock(): number {
  const [nowMs, setNowMs] = useState(performance.now());
  useEffect(() => {
    const timer = window.setInterval(() => setNowMs(performance.now()), 1000);
    return () => window.clearInterval(timer);
  }, []);
  return nowMs;
}

import { expect, test } from "vitest";
import { ConnectWaiters } from "./connect-waiters.ts";

test("settles each waiting call once, including cancelled calls", async () => {
  const waiters = new ConnectWaiters("127.0.0.1:1");
  const leaving = new AbortController();
  const settled = Array.from({ length: 1000 }, (_, index) =>
    waiters.wait(index === 0 ? { signal: leaving.signal } : { timeoutMs: Infinity }).then(
      () => "connected",
      ({ code }: { code: string }) => code,
    ),
  );
  leaving.abort();
  waiters.onConnected();
  const outcomes = await Promise.all(settled);
  expect(outcomes[0]).toBe("DT_RPC_CANCELLED");
  expect(new Set(outcomes.slice(1))).toEqual(new Set(["connected"]));
});

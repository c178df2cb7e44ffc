import { expect, it, vi } from "vitest";
import { MAX_TTL_MS } from "../src/store/leases.ts";
import { HeldLeases } from "../src/client/leases/held-leases.ts";

it("a lease is valid from when its renewal was sent, however late the response arrives", async () => {
  vi.useFakeTimers();
  try {
    const leases = new HeldLeases(async (ids) => {
      await new Promise((resolve) => setTimeout(resolve, 900));
      return ids.map(() => 3000);
    });
    const sinceMs = performance.now();
    const lease = leases.add(1n, 3000, sinceMs, async () => 0);
    // A renewal is sent after a third of the TTL.
    await vi.advanceTimersByTimeAsync(1000);
    expect(lease.aliveUntilMs).toBe(sinceMs + 3000);
    await vi.advanceTimersByTimeAsync(900);
    expect(lease.aliveUntilMs).toBe(sinceMs + 4000);
    await lease.release();
  } finally {
    vi.useRealTimers();
  }
});

it("a lease is lost when its TTL passes, not when a renewal fails", async () => {
  vi.useFakeTimers();
  try {
    const leases = new HeldLeases(() => Promise.reject(new Error("the cluster is away")));
    const lease = leases.add(1n, 3000, performance.now(), async () => 0);
    await vi.advanceTimersByTimeAsync(2999);
    expect(lease.signal.aborted).toBe(false);
    await vi.advanceTimersByTimeAsync(1);
    expect(lease.signal.reason).toMatchObject({ code: "DT_KV_LEASE_UNKNOWN" });
  } finally {
    vi.useRealTimers();
  }
});

it("a one-year lease is renewed after a third of its TTL without polling", async () => {
  vi.useFakeTimers();
  try {
    const renew = vi.fn<(ids: readonly bigint[]) => Promise<number[]>>((ids) =>
      Promise.resolve(ids.map(() => MAX_TTL_MS)),
    );
    const leases = new HeldLeases(renew);
    const timers = vi.spyOn(globalThis, "setTimeout");
    leases.add(1n, MAX_TTL_MS, performance.now(), async () => 0);
    await vi.advanceTimersByTimeAsync(MAX_TTL_MS / 3 - 1);
    expect(renew).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(renew).toHaveBeenCalledOnce();
    expect(timers.mock.calls.every(([, ms]) => Number(ms) < 2 ** 31)).toBe(true);
  } finally {
    vi.restoreAllMocks();
    vi.useRealTimers();
  }
});

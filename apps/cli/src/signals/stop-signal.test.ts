import { describe, expect, it, onTestFinished } from "vitest";
import { StopSignal } from "./stop-signal.ts";

function stopSignal() {
  const clock = { nowMs: 0 };
  const stop = new StopSignal(() => clock.nowMs);
  onTestFinished(() => stop.release());
  const events: string[] = [];
  void stop.requested.then(() => events.push("requested"));
  void stop.insisted.then(() => events.push("insisted"));
  return { stop, clock, events };
}

/** Runs the callbacks of settled promises. */
async function settle(): Promise<void> {
  await Promise.resolve();
}

describe("a stop signal", () => {
  it("is reported once when one Ctrl-C is delivered several times", async () => {
    const { stop, clock, events } = stopSignal();
    expect(stop.signal.aborted).toBe(false);
    process.emit("SIGINT", "SIGINT");
    clock.nowMs = 999;
    process.emit("SIGINT", "SIGINT");
    await settle();
    expect(stop.signal.aborted).toBe(true);
    expect(events).toEqual(["requested"]);
  });

  it("forces the stop when it is repeated later", async () => {
    const { clock, events } = stopSignal();
    process.emit("SIGHUP", "SIGHUP");
    clock.nowMs = 1000;
    process.emit("SIGTERM", "SIGTERM");
    await settle();
    expect(events).toEqual(["requested", "insisted"]);
  });
});

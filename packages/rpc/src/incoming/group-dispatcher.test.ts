import { describe, expect, onTestFinished, test, vi } from "vitest";
import { CommandTable } from "./command-table.ts";
import { GroupDispatcher, GroupState } from "./group-dispatcher.ts";

const table = new CommandTable();

describe("GroupDispatcher", () => {
  test("tracks a group from register to unregister", () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    groups.register(0xffff_ffff, table);
    expect([groups.exists(7), groups.exists(8), groups.count]).toEqual([true, false, 2]);
    groups.unregister(7);
    groups.unregister(7);
    expect([groups.exists(7), groups.count]).toEqual([false, 1]);
    groups.register(7, table);
    expect(groups.count).toBe(2);
  });

  test("a removed group keeps its command names, but no handlers", () => {
    const groups = new GroupDispatcher();
    groups.register(
      7,
      new CommandTable().on(300, () => {}, "Chat/Join"),
    );
    const group = groups.find(7);
    groups.unregister(7);
    expect([group?.table.find(300), group?.table.nameOf(300)]).toEqual([null, "Chat/Join"]);
  });

  test("rejects a group that is already registered", () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    expect(() => groups.register(7, table)).toThrow("already");
  });

  test.each([0, -1, 1.5, 2 ** 32, NaN])("rejects group id %d", (groupId) => {
    expect(() => new GroupDispatcher().register(groupId, table)).toThrow(RangeError);
  });

  test("records a group's last activity, starting at its registration", () => {
    const groups = new GroupDispatcher();
    const beforeMs = performance.now();
    groups.register(7, table);
    expect(groups.lastActivityMs(7)).toBeGreaterThanOrEqual(beforeMs);
    expect(groups.lastActivityMs(8)).toBe(0);
  });

  test("drain resolves immediately if no request is in flight", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    await groups.drain(7);
    await groups.drain(8);
    expect(groups.exists(7)).toBe(true);
  });

  test("drain resolves for all waiters after the last request", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    const group = groups.find(7);
    group!.inFlight = 2;
    const ended: string[] = [];
    const waits = ["a", "b"].map((name) => groups.drain(7).then(() => ended.push(name)));
    group!.release();
    await Promise.resolve();
    expect(ended).toEqual([]);
    group!.release();
    await Promise.all(waits);
    expect(ended).toEqual(["a", "b"]);
  });

  test("retire resolves after the last request, and removes the group", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    const group = groups.find(7);
    group!.inFlight = 1;
    const retired = groups.retire(7, 60_000);
    expect([groups.exists(7), group!.state]).toEqual([true, GroupState.draining]);
    group!.release();
    expect(await retired).toBe(true);
    expect([groups.exists(7), group!.state]).toEqual([false, GroupState.removed]);
    expect(await groups.retire(7, 60_000)).toBe(true);
  });

  test("retire returns false at its timeout", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    groups.find(7)!.inFlight = 1;
    expect(await groups.retire(7, 1)).toBe(false);
    expect(groups.exists(7)).toBe(false);
  });

  test("a second retire, during or after the first, waits for the same requests", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    const group = groups.find(7);
    group!.inFlight = 1;
    const first = groups.retire(7, 1);
    const second = groups.retire(7, 60_000);
    expect(await first).toBe(false);
    expect([groups.exists(7), await groups.retire(7, 1)]).toEqual([false, false]);
    let isDrained = false;
    const drained = groups.drain(7).then(() => {
      isDrained = true;
    });
    await Promise.resolve();
    expect(isDrained).toBe(false);
    group!.release();
    await drained;
    expect([await second, await groups.retire(7, 60_000)]).toEqual([true, true]);
  });

  test("a group that reuses an id does not wait for the old group's requests", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    const old = groups.find(7);
    old!.inFlight = 1;
    groups.unregister(7);
    groups.register(7, table);
    await groups.drain(7);
    expect(await groups.retire(7, 60_000)).toBe(true);
    old!.release();
  });

  test("retire with an infinite timeout waits for the last request", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => {
      vi.useRealTimers();
    });
    const groups = new GroupDispatcher();
    groups.register(7, table);
    const group = groups.find(7);
    group!.inFlight = 1;
    const retired = groups.retire(7, Infinity);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(groups.exists(7)).toBe(true);
    group!.release();
    expect(await retired).toBe(true);
  });

  test("retire rejects a timeout of NaN, and the group keeps running", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    await expect(groups.retire(7, NaN)).rejects.toThrow(RangeError);
    expect(groups.find(7)?.state).toBe(GroupState.running);
  });

  test("retire does not affect a new group that has reused the id", async () => {
    const groups = new GroupDispatcher();
    groups.register(7, table);
    const old = groups.find(7);
    old!.inFlight = 1;
    const retired = groups.retire(7, 60_000);
    groups.unregister(7);
    groups.register(7, table);
    old!.release();
    expect(await retired).toBe(true);
    expect(groups.exists(7)).toBe(true);
  });
});

import type { IncomingRequest } from "@dt/rpc";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { openLink, type Link } from "../../../test/direct-channel.ts";
import { HeldGroup } from "../../../test/held-group.ts";
import { KvClient } from "../../client/kv-client.ts";
import { KvStateMachine } from "../../state-machine.ts";
import type { KvQuota } from "../../quota/quota.ts";
import type { KvGuard, KvPermission } from "./guard.ts";
import { addKvCommands } from "../kv-commands.ts";

/** Allows keys below `open` and records every check. */
class OneDirectory implements KvGuard {
  isOn = true;
  readonly onChange: Set<() => void> = new Set();
  readonly asked: string[] = [];
  #quotas: readonly KvQuota[] = [];

  limit(quota: KvQuota): void {
    this.#quotas = [quota];
  }

  quotas(): readonly KvQuota[] {
    return this.#quotas;
  }

  allows(_request: IncomingRequest, right: KvPermission, key: string): boolean {
    this.asked.push(`${right} ${key}`);
    return key.startsWith("open");
  }
}

let link: Link;
let group: HeldGroup;
let guard: OneDirectory;
let kv: KvClient;

beforeEach(async () => {
  link = await openLink(1);
  group = new HeldGroup();
  guard = new OneDirectory();
  addKvCommands(link.table, group, group.stateMachine, { guard });
  kv = new KvClient(link.channel, { groupId: 1 });
});

afterEach(() => link.close());

const calls = [
  ["put", () => kv.put("/a/b", ""), ["write a/b"]],
  ["get", () => kv.get("/a"), ["read a"]],
  ["delete", () => kv.delete("a", { recursive: true }), ["write a"]],
  ["mkdir", () => kv.mkdir("漢"), ["write 漢"]],
  ["cas", () => kv.cas("a", { value: "x" }, "open"), ["write a"]],
  ["list", () => kv.list("a", { startAfter: "a/open" }), ["read a"]],
  ["count", () => kv.count(""), ["read "]],
  ["batchGet", () => kv.batchGet(["open/a", "a", "b"]), ["read open/a", "read a"]],
  [
    "batchPut",
    () => kv.batchPut(["open/a", "/a", "b"].map((key) => ({ key, value: "" }))),
    ["write open/a", "write a"],
  ],
] as const;

describe("a guard", () => {
  it.each(calls)(
    "checks the keys of %s, and a denial prevents the operation",
    async (_name, call, asked) => {
      await expect(call()).rejects.toMatchObject({ code: "DT_KV_DENIED", mayHaveExecuted: false });
      expect(guard.asked).toEqual(asked);
      expect(group.heldCount).toBe(0);
    },
  );

  it("checks every key of a flat store", async () => {
    const flat = new HeldGroup(KvStateMachine.flat());
    const other = await openLink(2);
    onTestFinished(() => other.close());
    addKvCommands(other.table, flat, flat.stateMachine, { guard });
    const store = new KvClient(other.channel, { groupId: 2, flat: true });
    for (const key of ["a//b", "a/", "/a", "//"]) {
      const put = { op: "put", key, value: "" } as const;
      await expect(store.txn({ success: [put] })).rejects.toThrow("DT_KV_DENIED");
      await expect(store.get(key)).rejects.toThrow("DT_KV_DENIED");
      await expect(store.list({ prefix: key })).rejects.toThrow("DT_KV_DENIED");
    }
    expect(flat.heldCount).toBe(0);
  });

  it("is not called while it is disabled", async () => {
    guard.isOn = false;
    expect(await kv.get("a")).toBeNull();
    expect(guard.asked).toEqual([]);
  });

  it("leaves malformed requests to the command", async () => {
    await expect(kv.put("open//a", "")).rejects.toMatchObject({ code: "DT_KV_KEY_EMPTY_SEGMENT" });
  });
});

describe("a quota", () => {
  /** Commits a write immediately. Rejects if the write is rejected. */
  async function committed<T>(write: Promise<T>): Promise<T> {
    await Promise.race([group.holds(1), write]);
    group.commit();
    return write;
  }

  it("applies to every kind of write and allows writes that do not increase usage", async () => {
    guard.isOn = false;
    await committed(kv.put("app/a", "1234"));
    await committed(kv.put("app/b", "1234"));
    guard.limit({ prefix: "app", maxKeys: 2, maxBytes: 30 });
    const full = { code: "DT_KV_QUOTA", mayHaveExecuted: false };
    // Wait for the initial count. This cas stores nothing.
    const swap = () => committed(kv.cas("app/c", { revision: 99 }, ""));
    await expect.poll(() => swap().catch((error: unknown) => error)).toMatchObject(full);
    const reason =
      "quota exceeded: app has 2 keys with 18 bytes, and the limit is 2 keys and 30 bytes";
    await expect(kv.put("app/c", "")).rejects.toThrow(reason);
    await expect(kv.put("app/a", "a value that is larger")).rejects.toMatchObject(full);
    await expect(
      kv.batchPut(["x", "app/c"].map((key) => ({ key, value: "" }))),
    ).rejects.toMatchObject(full);
    const put = { op: "put", key: "app/c", value: "" } as const;
    await expect(kv.txn({ failure: [{ op: "txn", success: [put] }] })).rejects.toMatchObject(full);
    expect(await committed(kv.put("app/a", "123"))).toBeGreaterThan(0);
    expect(await committed(kv.put("other", "a long value that fits"))).toBeGreaterThan(0);
    expect(await committed(kv.delete("app/a"))).toBeGreaterThan(0);
    expect(await committed(kv.put("app/c", ""))).toBeGreaterThan(0);
  });
});

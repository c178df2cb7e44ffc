import { setImmediate as nextTurn } from "node:timers/promises";
import { until } from "@dt/test-kit";
import { beforeEach, expect, it, vi } from "vitest";
import { scheduler } from "@dt/rpc/internal";
import { payload } from "../../test/payload.ts";
import { encodeDelete } from "../command/write/delete.ts";
import { EntryKind } from "../command/numbers.ts";
import { encodePut } from "../command/write/put.ts";
import { KvStateMachine } from "../state-machine.ts";
import { toByteKey } from "../store/byte-key.ts";
import { QuotaManager } from "./quota-manager.ts";

const NONE = { maxKeys: null, maxBytes: null };

let stateMachine: KvStateMachine;
let manager: QuotaManager;

beforeEach(() => {
  stateMachine = new KvStateMachine();
  manager = new QuotaManager(stateMachine.tree);
});

function apply(kind: number, body: Buffer): void {
  expect(stateMachine.apply(kind, body, 0, body.length, 1, 1)).toBeGreaterThan(0);
}

function put(key: string, value = ""): void {
  apply(EntryKind.put, payload(encodePut, { key, value }));
}

function remove(key: string): void {
  apply(EntryKind.delete, payload(encodeDelete, { key, isRecursive: true }));
}

/** Returns the counted usage, which a zero quota reports in its error. */
async function usageOf(prefix: string, by: QuotaManager = manager): Promise<string> {
  const quotas = [{ prefix, maxKeys: 0, maxBytes: null }];
  const probe = toByteKey(prefix === "" ? "new key" : `${prefix}/new key`);
  for (;;) {
    const isKnown = by.begin(quotas);
    by.plan(probe, 0);
    if (isKnown && by.exceeded !== null) {
      return `${by.exceeded.keys} keys, ${by.exceeded.bytes} bytes`;
    }
    await nextTurn();
  }
}

it("counts the values below the directory, including existing ones", async () => {
  for (const key of ["app/a", "app/b/c", "app2", "other"]) {
    put(key, "12");
  }
  expect(await usageOf("app")).toBe("2 keys, 16 bytes");
  expect(await usageOf("")).toBe("4 keys, 29 bytes");
  expect(await usageOf("none")).toBe("0 keys, 0 bytes");
});

it("counts many keys during concurrent writes and tracks later changes", async () => {
  for (let i = 0; i < 5000; i++) {
    put(`app/${i % 7}/${i}`, "12345");
  }
  vi.spyOn(scheduler, "hasTime").mockReturnValueOnce(false);
  const counting = usageOf("app");
  put("app/late", "1");
  remove("app/3");
  const left = 5000 - Math.ceil((5000 - 3) / 7) + 1;
  expect(await counting).toMatch(new RegExp(`^${left} keys, `, "u"));
  expect(await counting).toBe(await usageOf("app", new QuotaManager(stateMachine.tree)));
});

it("allows writes that fit or do not increase usage", async () => {
  put("app/a", "12345");
  const quotas = [
    { ...NONE, prefix: "app", maxBytes: 20 },
    { ...NONE, prefix: "", maxKeys: 2 },
  ];
  const exceeded = (...puts: (string | number)[]): string | null => {
    manager.begin(quotas);
    for (let i = 0; i < puts.length; i += 2) {
      manager.plan(toByteKey(String(puts[i])), Number(puts[i + 1]));
    }
    return manager.exceeded?.quota.prefix ?? null;
  };
  await until(() => manager.begin(quotas));
  expect(exceeded("app/a", 15)).toBeNull();
  expect(exceeded("app/a", 16)).toBe("app");
  expect(exceeded("app/b", 5)).toBeNull();
  expect(exceeded("app/b", 6)).toBe("app");
  expect(exceeded("other", 1000)).toBeNull();
  expect(exceeded("other", 0, "more", 0)).toBe("");
  expect(exceeded("other", 0, "other", 5)).toBeNull();
  expect(exceeded("app/a", 1, "app/b", 9)).toBeNull();
  // A transaction may skip the write that shrinks the first value.
  manager.begin(quotas);
  manager.plan(toByteKey("app/a"), 1, false);
  manager.plan(toByteKey("app/b"), 9, false);
  expect(manager.exceeded?.quota.prefix).toBe("app");
  put("other");
  expect(exceeded("more", 0)).toBe("");
  expect(exceeded("other", 1000)).toBeNull();
  remove("other");
  expect(exceeded("more", 0)).toBeNull();
});

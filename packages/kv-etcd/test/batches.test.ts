import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test } from "vitest";
import { startStore } from "./start-store.ts";

test("concurrent writes are applied once, and are not affected by each other's failures and sizes", async () => {
  const client = new Etcd3({ hosts: `http://${(await startStore())[0]}` });
  onTestFinished(() => client.close());
  await client.put("large").value(Buffer.alloc(1e6));
  const key = Buffer.from("a");
  const success = [{ request_put: { key } }, { request_range: { key: Buffer.from("large") } }];
  const revisions: number[] = [];
  // The first is rejected when it is applied, and the second before it is sent.
  for (const [invalid, message] of [
    [{ key, lease: 9 }, "lease not found"],
    [{ key: Buffer.alloc(9000) }, "too large"],
  ] as const) {
    const writes = Array.from({ length: 10 }, () => client.kv.txn({ success }));
    await expect(client.kv.put(invalid)).rejects.toThrow(message);
    revisions.push(...(await Promise.all(writes)).map(({ header }) => Number(header.revision)));
  }
  expect(new Set(revisions).size).toBe(20);
  expect((await client.kv.range({ key })).kvs).toMatchObject([{ version: "20" }]);
});

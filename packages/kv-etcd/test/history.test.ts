import { memoryBudget } from "@dt/rpc/internal";
import { until } from "@dt/test-kit";
import { Etcd3, type IWatchResponse } from "etcd3";
import { expect, onTestFinished, test } from "vitest";
import { startStore } from "./start-store.ts";

const MEGABYTE = Buffer.alloc(1e6);

async function connect(): Promise<Etcd3> {
  const { limitBytes } = memoryBudget;
  memoryBudget.limitBytes = 512 << 20;
  onTestFinished(() => void (memoryBudget.limitBytes = limitBytes));
  const client = new Etcd3({ hosts: `http://${(await startStore())[0]}` });
  onTestFinished(() => client.close());
  return client;
}

test("keeps more than the default history once a client compacts", async () => {
  const client = await connect();
  const overwrite = async (): Promise<string> => {
    const { revision } = (await client.put("a").value("old")).header;
    for (let count = 0; count < 72; count++) {
      await client.put("a").value(MEGABYTE);
    }
    return revision;
  };
  const revision = await overwrite();
  await expect(client.get("a").revision(revision).exec()).rejects.toThrow("compacted");
  await client.kv.compact({ revision });
  expect(await client.get("a").revision(await overwrite())).toBe("old");
});

test("deletes nothing if it could not return the previous values", async () => {
  const client = await connect();
  for (let count = 0; count < 40; count++) {
    await client.put(`a/${count}`).value(MEGABYTE);
  }
  await expect(client.delete().all().getPrevious()).rejects.toThrow("response is too large");
  // This response is small, but the history might not retain the keys for it.
  const all = { key: Buffer.from("a/"), range_end: Buffer.from("a0") };
  const success = [{ request_range: { ...all, keys_only: true } }, { request_delete_range: all }];
  await expect(client.kv.txn({ success })).rejects.toThrow("response is too large");
  expect(await client.getAll().count()).toBe(40);
});

test("a watch on a quiet key resumes from its progress notification after its start has left the history", async () => {
  const client = await connect();
  const stream = await client.watchClient.watch();
  onTestFinished(() => stream.cancel());
  const responses: IWatchResponse[] = [];
  stream.on("data", (response) => responses.push(response)).on("error", () => {});
  const key = Buffer.from("quiet");
  const start = Number((await client.put(key).value("old")).header.revision) + 1;
  stream.write({ create_request: { key, progress_notify: true } });
  await until(() => responses.length > 0);
  for (let count = 0; count < 72; count++) {
    await client.put("a").value(MEGABYTE);
  }
  await expect(client.get(key).revision(start).exec()).rejects.toThrow("compacted");
  await until(() => responses.some(({ header }) => Number(header.revision) === start + 71));
  await client.put(key).value("new");
  stream.write({ create_request: { key, start_revision: start + 72 } });
  await until(() =>
    responses.some(({ watch_id: id, events }) => id === "1" && events.length === 1),
  );
});

test("a watch resumes before the history if it has missed nothing, unless a client has compacted", async () => {
  const client = await connect();
  const stream = await client.watchClient.watch();
  onTestFinished(() => stream.cancel());
  const responses: IWatchResponse[] = [];
  stream.on("data", (response) => responses.push(response)).on("error", () => {});
  await client.put("gone/1").value("old");
  const start = Number((await client.put("quiet/1").value("old")).header.revision) + 1;
  await client.delete().key("gone/1");
  await client.put("new/1").value("old");
  for (let count = 0; count < 72; count++) {
    await client.put("a").value(MEGABYTE);
  }
  await client.put("quiet/2").value("new");
  let id = 0;
  const resume = async (name: string): Promise<string> => {
    const range = { key: Buffer.from(`${name}/`), range_end: Buffer.from(`${name}0`) };
    const own = String(id++);
    stream.write({ create_request: { ...range, start_revision: start } });
    const { canceled, events } = await until(() =>
      responses.find(({ watch_id, created }) => watch_id === own && !created),
    );
    return canceled ? "compacted" : events.map(({ kv }) => kv.key).join();
  };
  expect(await resume("quiet")).toBe("quiet/2");
  expect(await resume("gone")).toBe("compacted");
  expect(await resume("new")).toBe("compacted");
  await client.kv.compact({ revision: start + 73 });
  expect(await resume("quiet")).toBe("compacted");
});

import { expect, test } from "vitest";
import * as z from "zod";
import { defineService, fetchHandler } from "../src/index.ts";
import { Cluster } from "./cluster.kit.ts";

function pages(counts: boolean) {
  return defineService({
    name: "pages",
    database: "sqlite",
    migrations: ["CREATE TABLE views (id INTEGER PRIMARY KEY)"],
    methods: ({ write, read }) => ({
      page: (counts ? (write as unknown as typeof read) : read)(z.int(), (db, id, { caller }) => {
        const view = counts ? db.run`INSERT INTO views DEFAULT VALUES`.lastInsertRowid : 0;
        return `${id} ${caller} ${view}`;
      }),
    }),
  });
}

test("a connected client follows a method that changes its kind, and GET never writes", async () => {
  const cluster = await Cluster.start(pages(false), 1);
  const client = await cluster.connect(pages(false));
  const handle = fetchHandler(await cluster.connect(pages(false)), {
    methods: ["page"],
    caller: () => "web",
  });
  const get = async () => (await handle(new Request("http://localhost/page?input=1"))).status;
  await cluster.deploy(pages(true));
  expect([await get(), await get()]).toEqual([501, 405]);
  await expect(client.page.watch(123).next()).rejects.toMatchObject({
    code: "DT_SERVICE_UNSUPPORTED",
  });
  expect(await client.page(123)).toBe("123 anonymous: 1");
  await cluster.deploy(pages(false));
  expect(await client.page(123)).toBe("123 anonymous: 0");
  expect(await client.page(123, { caller: "ann" })).toBe("123 ann 0");
  expect((await client.page.watch(123).next()).value).toBe("123 anonymous: 0");
  expect(await get()).toBe(200);
});

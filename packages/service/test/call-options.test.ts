import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import * as z from "zod";
import { connect, defineService, serve } from "../src/index.ts";

test("a call rejects invalid options, but not the index that map passes", async () => {
  const service = defineService({
    name: "echo",
    methods: ({ call }) => ({ echo: call(z.string(), (input) => input) }),
  });
  await using server = await serve(service, { listen: "127.0.0.1:0" });
  await using client = await connect(service, server.endpoint);
  for (const options of [5000, "stale", { signal: new AbortController() }]) {
    await expect(client.echo("a", options as never)).rejects.toMatchObject({
      code: "DT_RPC_OPTIONS",
    });
  }
  expect(await Promise.all(["a", "b"].map(client.echo as () => Promise<unknown>))).toEqual([
    "a",
    "b",
  ]);
});

test("connect quotes a malformed address", async () => {
  await expect(connect("echo", "nonsense")).rejects.toThrow('"nonsense" is not');
});

test("connect accepts an infinite timeout", async () => {
  const service = defineService({
    name: "echo",
    methods: ({ call }) => ({ echo: call(z.string(), (input) => input) }),
  });
  await using server = await serve(service, { listen: "127.0.0.1:0" });
  await using client = await connect(service, server.endpoint, { timeoutMs: Infinity });
  expect(await client.echo("a")).toBe("a");
});

test("the timeout of a replicated service's client may be infinite, and an error names all of it", async () => {
  const service = defineService({
    name: "one",
    database: "sqlite",
    migrations: ["CREATE TABLE t (a INTEGER)"],
    methods: ({ read, write }) => ({ get: read(() => 1), set: write(() => 2) }),
  });
  const [port] = await freePorts(1);
  await using node = await serve(service, {
    members: `127.0.0.1:${port}`,
    dataDir: scratchDirectory(),
  });
  await using client = await connect(service, node.endpoint, { timeoutMs: Infinity });
  expect([await client.get(), await client.set()]).toEqual([1, 2]);
  await using results = client.get.watch();
  expect((await results.next()).value).toBe(1);
  await expect(connect(service, node.endpoint, { groupId: 99, timeoutMs: 700 })).rejects.toThrow(
    /no node hosts group 99|no leader was found within 700 ms/u,
  );
});

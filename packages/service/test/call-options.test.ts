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

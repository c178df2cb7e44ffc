import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, fetchHandler, reject, serve } from "../src/index.ts";
import { Cluster, errorLog, TIMEOUT } from "./cluster.kit.ts";

const Notes = defineService({
  name: "notes",
  state: () => new Map<string, string>(),
  methods: ({ write, read }) => ({
    put: write(z.string(), (notes, text, { caller }) => {
      if (text === "") {
        throw reject("EMPTY", "write something", { data: { length: 0 } });
      }
      notes.set(caller, text);
    }),
    mine: read((notes, _, { caller }) => notes.get(caller) ?? null),
    bug: read(z.int(), () => JSON.parse("a secret") as null),
    hidden: read((notes) => [...notes.values()]),
  }),
});

async function start() {
  const cluster = await Cluster.start(Notes, 1);
  const client = await cluster.connect(Notes);
  const users = new Set(["ann", "bob"]);
  const handler = fetchHandler(client, {
    methods: ["put", "mine", "bug"],
    caller: ({ headers }) =>
      users.has(headers.get("user") ?? "") ? `user:${headers.get("user")}` : null,
  });
  const send = (path: string, headers: object = {}, body?: string): Promise<Response> =>
    handler(
      new Request(`http://localhost/api/${path}`, {
        headers: { user: "ann", "content-type": "application/json", ...headers },
        ...(body !== undefined && { method: "POST", body }),
      }),
    );
  return { client, users, send };
}

test("the handler calls the chosen methods as the application's caller, and reports each failure", async () => {
  const { users, send } = await start();
  const outcome = async (...request: Parameters<typeof send>) => {
    const response = await send(...request);
    return [response.status, await response.json()];
  };
  const failure = (status: number, code: string) => [
    status,
    expect.objectContaining({ code }) as unknown,
  ];
  expect(await outcome("put", {}, '"hello"')).toEqual([200, null]);
  expect(await outcome("mine")).toEqual([200, "hello"]);
  expect(await outcome("mine", { user: "bob" }, "")).toEqual([200, null]);
  expect(await outcome("put", {}, '""')).toEqual([
    422,
    { code: "EMPTY", message: "write something", mayHaveExecuted: false, data: { length: 0 } },
  ]);
  expect(await outcome("mine", { user: "eve" })).toEqual(failure(401, "DT_SERVICE_REQUEST"));
  expect(await outcome("hidden")).toEqual(failure(404, "DT_SERVICE_REQUEST"));
  expect(await outcome('put?input="x"')).toEqual(failure(405, "DT_SERVICE_REQUEST"));
  expect((await send("put")).headers.get("allow")).toBe("POST");
  expect(await outcome("put", { "content-type": "text/plain" }, '"x"')).toEqual(
    failure(415, "DT_SERVICE_REQUEST"),
  );
  expect(await outcome("put", {}, " ".repeat((1 << 20) + 1))).toEqual(
    failure(413, "DT_SERVICE_REQUEST"),
  );
  expect(await outcome("put", {}, "{")).toEqual(failure(400, "DT_SERVICE_INPUT"));
  expect(await outcome("put", {}, "1")).toEqual(failure(400, "DT_SERVICE_INPUT"));
  expect(await outcome("mine?shard=1")).toEqual(failure(400, "DT_SERVICE_SHARD"));
  expect(await outcome("bug?input=1")).toEqual(failure(500, "DT_SERVICE_FAILED"));
  expect(await (await send("bug?input=1")).text()).not.toContain("secret");
  const user = "x".repeat(256);
  users.add(user);
  expect(await outcome("mine", { user })).toMatchObject([
    500,
    { message: "the caller must be a string of at most 256 characters" },
  ]);
});

test("a live read is an event stream, which ends when its caller is no longer admitted", async () => {
  const { client, users, send } = await start();
  const EVENTS = { accept: "text/event-stream" };
  vi.useFakeTimers({ toFake: ["setInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const response = await send("mine", EVENTS);
  expect(response.headers.get("content-type")).toBe("text/event-stream");
  const events = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  expect((await events.read()).value).toBe("data: null\n\n");
  await send("put", { user: "bob" }, '"of bob"');
  await send("put", {}, '"two\\nlines"');
  expect((await events.read()).value).toBe('data: "two\\nlines"\n\n');
  expect((await send("bug?input=0.5", EVENTS)).status).toBe(400);

  users.delete("ann");
  vi.advanceTimersByTime(25_000);
  expect((await events.read()).value).toBe(":\n\n");
  expect((await events.read()).value).toMatch(/^event: failure\n/u);
  expect((await events.read()).done).toBe(true);

  // An error status would keep a browser from reconnecting.
  await client.close();
  const failed = await send("mine", { ...EVENTS, user: "bob" });
  expect([failed.status, await failed.text()]).toEqual([
    200,
    expect.stringMatching(/^event: failure\n.*"message":"the service is unavailable"/u),
  ]);
});

test("a client can wait for a server without state, which also gets a caller and rejects with data", async () => {
  const Echo = defineService({
    name: "echo",
    methods: ({ call }) => ({
      refuse: call(z.int(), (length, { caller }): null => {
        throw reject("NO", "no", { data: [caller, "x".repeat(length)] });
      }),
    }),
  });
  const listen = `127.0.0.1:${(await freePorts(1)).join()}`;
  const connecting = connect(Echo, listen, TIMEOUT);
  const down = { code: "DT_RPC_CONNECT" };
  await expect(connect(Echo, listen, { waitForServer: false })).rejects.toMatchObject(down);
  await expect(
    connect(Echo, listen, { waitForServer: true, timeoutMs: 300 }),
  ).rejects.toMatchObject({
    code: "DT_RPC_CONNECT_TIMEOUT",
    cause: down,
  });
  await using _ = await serve(Echo, { listen, logger: errorLog().logger });
  await using client = await connecting;
  await expect(client.refuse(1, { caller: "user:ann" })).rejects.toMatchObject({
    code: "NO",
    data: ["user:ann", "x"],
  });
  await expect(client.refuse(16 << 10)).rejects.toMatchObject({ code: "DT_SERVICE_VALUE" });
});

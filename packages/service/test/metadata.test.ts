import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { connect, defineService, serve, type StateBuilders } from "../src/index.ts";

const of = (tenant: string) => ({ metadata: { tenant } });
const methods = <State>({ read, write }: StateBuilders<State>) => ({
  read: read((_state, _input, { metadata }) => metadata?.["tenant"] ?? "none"),
  write: write((_state, _input, { metadata }) => metadata?.["tenant"] ?? "none"),
});
const oneNode = async () => ({
  members: `127.0.0.1:${(await freePorts(1))[0]}`,
  dataDir: scratchDirectory(),
});

test("a method without state gets the call's metadata", async () => {
  const service = defineService({
    name: "calls",
    methods: ({ call }) => ({ tenant: call((_, { metadata }) => metadata?.["tenant"] ?? "none") }),
  });
  await using server = await serve(service, { listen: "127.0.0.1:0" });
  await using client = await connect(service, server.endpoint, of("b"));
  expect([await client.tenant(undefined, of("a")), await client.tenant()]).toEqual(["a", "b"]);
});

test("reads and writes get it, and live reads with different metadata share no result", async () => {
  const service = defineService({
    name: "rows",
    database: "sqlite",
    migrations: [],
    methods: (builders) => methods(builders),
  });
  await using server = await serve(service, await oneNode());
  await using client = await connect(service, server.endpoint, { timeoutMs: TIMEOUT_MS });
  expect([
    await client.write(undefined, of("a")),
    await client.read(undefined, of("b")),
    await client.read(),
  ]).toEqual(["a", "b", "none"]);
  const first = await Promise.all(
    ["a", "b"].map((tenant) => client.read.watch(undefined, of(tenant)).next()),
  );
  expect(first.map(({ value }) => value)).toEqual(["a", "b"]);
});

test("a write to state in memory and an interceptor can read it", async () => {
  const service = defineService({
    name: "memory",
    state: () => ({}),
    methods: (builders) => methods(builders),
  });
  const seen = new Set<unknown>();
  await using server = await serve(service, {
    ...(await oneNode()),
    interceptors: [{ onRequest: ({ request }) => void seen.add(request.metadata?.["tenant"]) }],
  });
  await using client = await connect(service, server.endpoint, { timeoutMs: TIMEOUT_MS });
  expect(await client.write(undefined, of("a"))).toBe("a");
  expect(seen).toContain("a");
});

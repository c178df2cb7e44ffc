import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { KvClient } from "@dt/kv";
import { MAX_VALUE_BYTES } from "@dt/kv/internal";
import { RaftClient } from "@dt/raft";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { HTTP_REJECTIONS } from "../src/http/http-error.ts";
import {
  ask,
  startNodes,
  type Asked,
  type Asking,
  type AtEnd,
  type MonitoredNode,
} from "./monitored-nodes.ts";
import { OpenApiPage } from "./openapi-page.ts";

const page = await OpenApiPage.read();
const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);
let nodes: readonly MonitoredNode[] = [];

/** Requests rotate through the nodes, because each of them serves the whole cluster. */
let turn = 0;
async function send(method: string, path: string, asking: Asking = {}): Promise<Asked> {
  const node = nodes[turn++ % nodes.length];
  const asked = await ask(node?.httpPort ?? 0, path, { method, ...asking });
  if (path.startsWith("/v")) {
    page.check(method, path, asked);
  }
  return asked;
}

async function json(method: string, path: string, asking?: Asking): Promise<unknown> {
  const { status, body } = await send(method, path, asking);
  return { status, ...JSON.parse(body) };
}

beforeAll(async () => {
  nodes = await startNodes(3, 3, { http: { api: true } }, scratchDirectory(atEnd), atEnd);
  await until("a leader", async () => ((await send("GET", "/readyz")).status === 200 ? 1 : null));
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

describe("a value", () => {
  it("is stored and read unchanged on every node", async () => {
    const { revision } = (await json("PUT", "/v1/kv/app/db/host", { body: "10.0.0.5" })) as {
      revision: number;
    };
    for (const _node of nodes) {
      expect(await json("GET", "/v1/kv/app/db/host")).toMatchObject({
        status: 200,
        key: "app/db/host",
        kind: "value",
        value: "10.0.0.5",
        modRevision: revision,
        version: 1,
      });
    }
    const raw = await send("GET", "/v1/kv/app/db/host?raw");
    expect(raw).toMatchObject({ status: 200, type: "application/octet-stream", body: "10.0.0.5" });
    expect(raw.headers["dt-revision"]).toBe(String(revision));
  });

  it("has headers that identify the responding member, like every response", async () => {
    const { revision } = (await json("PUT", "/v1/kv/who", { body: "1" })) as { revision: number };
    const txn = { body: JSON.stringify({ success: [{ op: "get", key: "who" }] }) };
    for (const asked of [
      await send("GET", "/v1/kv/who?raw"),
      await send("GET", "/v1/list/"),
      await send("POST", "/v1/txn", txn),
    ]) {
      expect(asked.headers).toMatchObject({
        "dt-cluster-id": "monitored",
        "dt-member-id": expect.stringMatching(/^[123]$/u),
        "dt-store-revision": String(revision),
        "dt-raft-term": expect.stringMatching(/^[1-9]\d*$/u),
      });
    }
  });

  it.each([
    ["invalid UTF-8", Buffer.from([0xff, 0, 0x80]), { valueBase64: "/wCA" }],
    ["nothing", Buffer.alloc(0), { value: "" }],
    [
      "text with a mark before it",
      "\ufeff<b>\u0000\u2028</b>",
      { value: "\ufeff<b>\u0000\u2028</b>" },
    ],
    ["form-encoded text", "a=1&b=%20", { value: "a=1&b=%20" }],
  ])("may be %s", async (_name, body, found) => {
    const headers = { "Content-Type": "application/x-www-form-urlencoded" };
    await json("PUT", "/v1/kv/bytes", { body, headers });
    expect(await json("GET", "/v1/kv/bytes")).toMatchObject(found);
  });

  it("is replaced only if its revision matches", async () => {
    expect(await json("PUT", "/v1/kv/swap?ifRevision=0", { body: "1" })).toMatchObject({
      status: 200,
    });
    const { modRevision } = (await json("GET", "/v1/kv/swap")) as { modRevision: number };
    expect(await json("PUT", "/v1/kv/swap?ifRevision=0", { body: "2" })).toMatchObject({
      status: 409,
      code: "DT_HTTP_CHANGED",
      mayHaveExecuted: false,
      modRevision,
    });
    const again = `/v1/kv/swap?ifRevision=${modRevision}`;
    expect(await json("PUT", again, { body: "3" })).toMatchObject({ status: 200 });
    expect(await json("GET", "/v1/kv/swap")).toMatchObject({ value: "3", version: 2 });
  });

  it("is removed by an idempotent delete", async () => {
    await json("PUT", "/v1/kv/gone/a", { body: "" });
    expect(await json("DELETE", "/v1/kv/gone")).toMatchObject({
      status: 409,
      code: "DT_KV_NOT_EMPTY",
    });
    expect(await json("DELETE", "/v1/kv/gone?recursive")).toMatchObject({ status: 200 });
    expect(await json("DELETE", "/v1/kv/gone?recursive")).toMatchObject({
      status: 200,
      revision: 0,
    });
    expect(await json("GET", "/v1/kv/gone/a")).toMatchObject({
      status: 404,
      code: "DT_HTTP_KEY_ABSENT",
    });
  });
});

it.each([
  ["/v1/kv/names/a%2Fb", "names/a/b"],
  ["/v1/kv/names/a+b", "names/a+b"],
  ["/v1/kv/names/100%", "names/100%"],
  ["/v1/kv/names/%E6%BC%A2", "names/漢"],
  ["/v1/kv/names/..%2Fx", "names/../x"],
  ["/v1/kv/names/%3Cb%3E%0A", "names/<b>\n"],
])("the path %j names the key %j", async (path, key) => {
  expect(await json("PUT", path, { body: key })).toMatchObject({ status: 200, key });
  expect(await json("GET", path)).toMatchObject({ key, value: key });
});

it("accepts the longest key in a path, and rejects a longer one", async () => {
  const long = "%C3%A9".repeat(4096);
  expect(await json("PUT", `/v1/kv/${long}`, { body: "1" })).toMatchObject({ status: 200 });
  expect(await json("GET", `/v1/kv/${long}`)).toMatchObject({ key: "é".repeat(4096), value: "1" });
  expect(await json("GET", `/v1/kv/${long}x`)).toMatchObject({
    status: 400,
    code: "DT_KV_KEY_TOO_LONG",
  });
});

it("lists a directory page by page", async () => {
  for (const name of ["a", "b/c", "d"]) {
    await json("PUT", `/v1/kv/listed/${name}`, { body: name });
  }
  expect(await json("GET", "/v1/list/listed?limit=2")).toMatchObject({
    status: 200,
    hasMore: true,
    entries: [
      { key: "listed/a", kind: "value", value: "a" },
      { key: "listed/b", kind: "directory" },
    ],
  });
  const rest = "/v1/list/listed?startAfter=listed%2Fa&recursive=true&keysOnly";
  expect(await json("GET", rest)).toMatchObject({
    hasMore: false,
    entries: [
      { key: "listed/b", kind: "directory" },
      { key: "listed/b/c", kind: "value" },
      { key: "listed/d", kind: "value" },
    ],
  });
  for (const root of ["/v1/list", "/v1/list/"]) {
    const { entries } = (await json("GET", root)) as { entries: { key: string }[] };
    expect(entries.map(({ key }) => key)).toContain("listed");
  }
});

it("reads past revisions that the history retains", async () => {
  const { revision } = (await json("PUT", "/v1/kv/past/a", { body: "1" })) as { revision: number };
  await json("PUT", "/v1/kv/past/a", { body: "2" });
  await json("PUT", "/v1/kv/past/b", { body: "3" });
  expect(await json("GET", `/v1/kv/past/a?revision=${revision}`)).toMatchObject({ value: "1" });
  const listed = await json("GET", `/v1/list/past?revision=${revision}`);
  expect(listed).toMatchObject({ revision, entries: [{ key: "past/a", value: "1" }] });
  expect(await json("GET", `/v1/kv/past/b?revision=${revision}`)).toMatchObject({ status: 404 });
  expect(await json("GET", "/v1/kv/past/b?revision=999999")).toMatchObject({
    status: 400,
    code: "DT_KV_FUTURE_REVISION",
  });
});

it("provides read-your-writes on any node, also for stale reads", async () => {
  for (const value of ["1", "2", "3"]) {
    const { revision } = (await json("PUT", "/v1/kv/own/a", { body: value })) as {
      revision: number;
    };
    for (const _node of nodes) {
      const query = `stale&minRevision=${revision}`;
      expect(await json("GET", `/v1/kv/own/a?${query}`)).toMatchObject({ value });
      expect(await json("GET", `/v1/list/own?${query}`)).toMatchObject({ entries: [{ value }] });
    }
  }
  expect(await json("GET", "/v1/kv/own/a?minRevision=999999")).toMatchObject({
    status: 400,
    code: "DT_KV_FUTURE_REVISION",
  });
});

describe("a transaction", () => {
  const body = JSON.stringify({
    compare: [{ key: "txn/a", valueBase64: "MQ==" }],
    success: [
      { op: "put", key: "txn/a", value: "2", previous: true },
      { op: "put", key: "txn/b", valueBase64: "/w==" },
      { op: "delete", key: "txn/old", previous: true },
      { op: "txn", success: [{ op: "get", key: "txn/b" }] },
      { op: "list", range: { directory: "txn" } },
      { op: "mkdir", key: "txn/c" },
    ],
    failure: [{ op: "get", key: "txn/a" }],
  });

  it("is applied as one write, on either branch", async () => {
    for (const name of ["a", "old"]) {
      await json("PUT", `/v1/kv/txn/${name}`, { body: "1" });
    }
    const { revision } = (await json("GET", "/v1/list/?limit=1")) as { revision: number };
    expect(await json("POST", "/v1/txn", { body })).toMatchObject({
      status: 200,
      isSuccess: true,
      revision: revision + 1,
      results: [
        { op: "put", isStored: true, previous: { key: "txn/a", value: "1" } },
        { op: "put", isStored: true },
        { op: "delete", count: 1, previous: [{ key: "txn/old", value: "1" }] },
        { op: "txn", isSuccess: true, results: [{ node: { key: "txn/b", valueBase64: "/w==" } }] },
        { op: "list", hasMore: false, entries: [{ key: "txn/a", value: "2" }, { key: "txn/b" }] },
        { op: "mkdir", isMade: true },
      ],
    });
    expect(await json("POST", "/v1/txn", { body })).toMatchObject({
      isSuccess: false,
      revision: revision + 1,
      results: [{ op: "get", node: { value: "2" } }],
    });
  });

  it("accepts ranges as the client does, and counts keys beyond the limit", async () => {
    for (const name of ["1", "2", "3", "4"]) {
      await json("PUT", `/v1/kv/ranges/${name}`, { body: name });
    }
    const list = { op: "list", range: { directory: "ranges" }, limit: 1 };
    const txn = {
      compare: [{ from: "ranges/1", to: "ranges/5", version: 1 }],
      success: [
        { ...list, counted: true },
        { op: "delete", from: "ranges/2", to: "ranges/4" },
        list,
      ],
    };
    const one = { hasMore: true, entries: [{ key: "ranges/1" }] };
    const response = await json("POST", "/v1/txn", { body: JSON.stringify(txn) });
    expect(response).toMatchObject({
      isSuccess: true,
      results: [{ ...one, count: 4 }, { op: "delete", count: 2 }, one],
    });
    expect(response).not.toHaveProperty("results[2].count");
  });

  it.each([
    ["invalid JSON", "{", "DT_HTTP_REQUEST"],
    ["invalid UTF-8", Buffer.from([0x22, 0xff, 0x22]), "DT_HTTP_REQUEST"],
    ["a misspelt field", '{"sucess":[]}', "DT_HTTP_REQUEST"],
    [
      "a string for a flag",
      '{"success":[{"op":"put","key":"a","ifAbsent":"no"}]}',
      "DT_HTTP_REQUEST",
    ],
    [
      "two values",
      '{"success":[{"op":"put","key":"a","value":"","valueBase64":""}]}',
      "DT_HTTP_REQUEST",
    ],
    ["nothing to compare", '{"compare":[{"key":"a"}]}', "DT_HTTP_REQUEST"],
    [
      "two things to compare",
      '{"compare":[{"key":"a","version":1,"exists":true}]}',
      "DT_HTTP_REQUEST",
    ],
    ["no key to delete", '{"success":[{"op":"delete"}]}', "DT_HTTP_REQUEST"],
    [
      "a range end for a single key",
      '{"success":[{"op":"delete","key":"a","to":"b"}]}',
      "DT_HTTP_REQUEST",
    ],
    ["a string for a range", '{"success":[{"op":"list","range":"a"}]}', "DT_HTTP_REQUEST"],
    ["an empty name", '{"success":[{"op":"get","key":"a//b"}]}', "DT_KV_KEY_EMPTY_SEGMENT"],
    [
      "a long key",
      `{"success":[{"op":"put","key":"${"k".repeat(8193)}","value":""}]}`,
      "DT_KV_KEY_TOO_LONG",
    ],
    [
      "a key written twice",
      '{"success":[{"op":"put","key":"a","value":""},{"op":"put","key":"a","value":""}]}',
      "DT_KV_KEY_WRITTEN_TWICE",
    ],
  ])("with %s is rejected and changes nothing", async (_name, wrong, code) => {
    const before = (await json("GET", "/v1/list/?limit=1")) as { revision: number };
    const response = await json("POST", "/v1/txn", { body: wrong });
    expect(response).toMatchObject({ status: 400, code, mayHaveExecuted: false });
    expect(await json("GET", "/v1/list/?limit=1")).toMatchObject({ revision: before.revision });
  });
});

it.each([
  ["GET", "/v1/kv/a//b", 400, "DT_KV_KEY_EMPTY_SEGMENT"],
  ["PUT", "/v1/kv/a/", 400, "DT_KV_KEY_EMPTY_SEGMENT"],
  ["PUT", "/v1/kv/%FF", 400, "DT_KV_KEY_UTF8"],
  ["PUT", "/v1/kv/a?ifrevision=3", 400, "DT_HTTP_REQUEST"],
  ["PUT", "/v1/kv/a?ifRevision=x", 400, "DT_HTTP_REQUEST"],
  ["PUT", "/v1/kv/a?ifRevision=1&ifRevision=2", 400, "DT_HTTP_REQUEST"],
  ["DELETE", "/v1/kv/a?recursive=yes", 400, "DT_HTTP_REQUEST"],
  ["DELETE", "/v1/kv/", 400, "DT_KV_IS_ROOT"],
  ["GET", "/v1/list/?limit=-1", 400, "DT_HTTP_REQUEST"],
  ["POST", "/v1/kv/a", 405, "DT_HTTP_METHOD"],
  ["GET", "/v2/kv/a", 404, "DT_HTTP_PATH"],
])("%s %s is rejected and changes nothing", async (method, path, status, code) => {
  const before = (await json("GET", "/v1/list/?limit=1")) as { revision: number };
  expect(await json(method, path)).toMatchObject({ status, code, mayHaveExecuted: false });
  expect(await json("GET", "/v1/list/?limit=1")).toMatchObject({ revision: before.revision });
});

it("rejects a put with an unknown lease", async () => {
  const put = { op: "put", key: "leased/to/nobody", value: "", lease: "5" };
  expect(await json("POST", "/v1/txn", { body: JSON.stringify({ success: [put] }) })).toMatchObject(
    { status: 409, code: "DT_KV_LEASE_UNKNOWN", mayHaveExecuted: false },
  );
  expect(await json("GET", "/v1/kv/leased/to/nobody")).toMatchObject({ status: 404 });
});

describe("a lease", () => {
  const nothing = { status: 409, code: "DT_KV_LEASE_UNKNOWN", mayHaveExecuted: false };

  it("can be renewed, and revoking it deletes its keys", async () => {
    const granted = await json("POST", "/v1/leases?ttlMs=60000");
    expect(granted).toMatchObject({ status: 200, ttlMs: 60_000 });
    const { lease } = granted as { lease: string };
    const put = { op: "put", key: "held/by/me", value: "", lease };
    await json("POST", "/v1/txn", { body: JSON.stringify({ success: [put] }) });
    expect(await json("GET", "/v1/kv/held/by/me")).toMatchObject({ status: 200, lease });
    expect(await json("PUT", `/v1/leases/${lease}`)).toMatchObject({ status: 200, lease });
    expect(await json("DELETE", `/v1/leases/${lease}`)).toMatchObject({ status: 200, lease });
    expect(await json("GET", "/v1/kv/held/by/me")).toMatchObject({ status: 404 });
    expect(await json("PUT", `/v1/leases/${lease}`)).toMatchObject(nothing);
    expect(await json("DELETE", `/v1/leases/${lease}`)).toMatchObject(nothing);
  });

  it.each(["999", "0", "-1", "1000.5", String(366 * 86_400_000 + 1), "1e400", "soon", ""])(
    "rejects a TTL of %o ms",
    async (ttlMs) => {
      expect(await json("POST", `/v1/leases?ttlMs=${ttlMs}`)).toMatchObject({
        status: 400,
        code: "DT_KV_LEASE_TTL",
        mayHaveExecuted: false,
      });
    },
  );

  it("requires a numeric id", async () => {
    expect(await json("PUT", "/v1/leases/mine")).toMatchObject({
      status: 400,
      code: "DT_HTTP_REQUEST",
    });
  });
});

it("explains that a path must be percent-encoded", async () => {
  const path = Buffer.from("/v1/kv/names/漢").toString("latin1");
  expect(await json("GET", path)).toMatchObject({
    status: 400,
    code: "DT_HTTP_REQUEST",
    message: "non-ASCII characters in a path must be percent-encoded",
  });
});

it("shows the lease of a key", async () => {
  const client = new RaftClient({
    endpoints: nodes.map(({ port }) => ({ host: "127.0.0.1", port })),
  });
  atEnd(() => client.close());
  const tree = new KvClient(client, { groupId: 1 });
  const lease = 2n ** 63n;
  await tree.leases.grant(60_000, { id: lease });
  await tree.put("leased", "", { lease });
  expect(await json("GET", "/v1/kv/leased")).toMatchObject({ lease: String(lease) });
});

describe("a body", () => {
  it("is stored at the maximum value size, and rejected at one byte more", async () => {
    const body = randomBytes(MAX_VALUE_BYTES + 1);
    expect(await json("PUT", "/v1/kv/large", { body: body.subarray(1) })).toMatchObject({
      status: 200,
    });
    expect(await json("PUT", "/v1/kv/larger", { body })).toMatchObject({
      status: 413,
      code: "DT_KV_VALUE_TOO_LARGE",
    });
    const headers = { "Transfer-Encoding": "chunked" };
    expect(await json("PUT", "/v1/kv/larger", { body, headers })).toMatchObject({ status: 413 });
  });

  it("is rejected if it is compressed", async () => {
    const headers = { "Content-Encoding": "gzip" };
    expect(await json("PUT", "/v1/kv/zipped", { body: "x", headers })).toMatchObject({
      status: 415,
      code: "DT_HTTP_ENCODING",
    });
  });

  it("stores nothing if it is truncated", async () => {
    const socket = connect(nodes[0]?.httpPort ?? 0, "127.0.0.1");
    await once(socket, "connect");
    socket.write("PUT /v1/kv/part HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\npart");
    socket.end();
    await once(socket.resume(), "close");
    expect(await json("GET", "/v1/kv/part")).toMatchObject({ status: 404 });
  });
});

it("does everything that docs/openapi.yaml describes", () => {
  const starts = ["/v1/kv", "/v1/list", "/v1/leases", "/v1/txn"];
  expect(starts.flatMap((start) => page.unseen(start))).toEqual([]);
});

it("has the codes that docs/reference/errors.md lists", () => {
  const text = readFileSync(
    new URL("../../../../docs/reference/errors.md", import.meta.url),
    "utf8",
  );
  const listed = Array.from(
    text.matchAll(/^\| `(DT_HTTP_\w+)` .* Status: (\d+)/gmu),
    ([, code, status]) => [code, Number(status)],
  );
  expect(Object.fromEntries(listed)).toEqual({ ...HTTP_REJECTIONS, DT_HTTP_FAILED: 500 });
});

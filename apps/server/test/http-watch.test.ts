import { once } from "node:events";
import { request as sendRequest, type IncomingMessage } from "node:http";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { ask, startNodes, type AtEnd, type MonitoredNode } from "./monitored-nodes.ts";
import { OpenApiPage } from "./openapi-page.ts";

interface SentEvent {
  readonly id: number;
  readonly type: string;
  readonly data: { readonly kind: string; readonly events: readonly { readonly key: string }[] };
}

const page = await OpenApiPage.read();
const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);
let nodes: readonly MonitoredNode[] = [];

beforeAll(async () => {
  nodes = await startNodes(2, 2, { http: { api: true } }, scratchDirectory(atEnd), atEnd);
  await until("a leader", async () => ((await put("ready")) > 0 ? 1 : null));
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

async function put(key: string, body = key): Promise<number> {
  const reply = await ask(nodes[0]?.httpPort ?? 0, `/v1/kv/${key}`, { method: "PUT", body });
  return reply.status === 200 ? JSON.parse(reply.body).revision : 0;
}

/** Requests a watch that the server rejects, and returns the error. */
async function rejectionOf(
  node: number,
  path: string,
  lastId = "",
): Promise<Record<string, unknown>> {
  const headers = { "Last-Event-ID": lastId };
  const reply = await ask(nodes[node]?.httpPort ?? 0, path, { headers });
  page.check("GET", path, reply);
  return { status: reply.status, ...JSON.parse(reply.body) };
}

/** Reads events as a browser's EventSource does, and tracks the id to resume from. */
class EventReader {
  readonly #path: string;
  readonly #response: IncomingMessage;
  readonly #blocks: AsyncIterator<string>;
  lastId = "";

  constructor(path: string, response: IncomingMessage) {
    this.#path = path;
    this.#response = response;
    this.#blocks = blocksOf(response);
  }

  static async open(node: number, path: string, lastId = ""): Promise<EventReader> {
    const port = nodes[node]?.httpPort ?? 0;
    const headers = lastId === "" ? {} : { "Last-Event-ID": lastId };
    const request = sendRequest({ host: "127.0.0.1", port, path, headers, agent: false }).end();
    const [response] = (await once(request, "response")) as [IncomingMessage];
    onTestFinished(() => void response.destroy());
    expect(response.headers["content-type"]).toBe("text/event-stream");
    return new EventReader(path, response);
  }

  /** Returns the next event that has data. */
  async next(): Promise<SentEvent> {
    for (;;) {
      const { value, done } = await this.#blocks.next();
      if (done === true) {
        throw new Error("no more events");
      }
      const fields = new Map(
        String(value)
          .split("\n")
          .map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 2)]),
      );
      this.lastId = fields.get("id") ?? this.lastId;
      const data = fields.get("data");
      if (data !== undefined) {
        const type = fields.get("event") ?? "message";
        page.check("GET", this.#path, { status: 200, type: "text/event-stream", body: data });
        return { id: Number(this.lastId), type, data: JSON.parse(data) };
      }
    }
  }

  close(): void {
    this.#response.destroy();
  }
}

async function* blocksOf(response: IncomingMessage): AsyncGenerator<string> {
  let text = "";
  for await (const chunk of response.setEncoding("utf8")) {
    const blocks = `${text}${String(chunk)}`.split("\n\n");
    text = blocks.pop() ?? "";
    yield* blocks;
  }
}

it("delivers the state and later changes, and resumes on another node after a disconnect", async () => {
  const first = await put("app/a", "1");
  const watch = await EventReader.open(0, "/v1/watch/app?recursive&initial&previous");
  expect(await watch.next()).toMatchObject({
    id: first,
    data: { kind: "state", events: [{ key: "app" }, { key: "app/a", node: { value: "1" } }] },
  });
  const second = await put("app/a", "2\n\n\u2028");
  expect(await watch.next()).toEqual({
    id: second,
    type: "message",
    data: {
      kind: "events",
      revision: second,
      events: [
        {
          key: "app/a",
          node: expect.objectContaining({ value: "2\n\n\u2028", modRevision: second }),
          previous: expect.objectContaining({ value: "1" }),
        },
      ],
    },
  });
  watch.close();
  const missed = [await put("app/b"), await put("app/c")];
  const again = await EventReader.open(1, "/v1/watch/app?recursive&initial", watch.lastId);
  for (const revision of missed) {
    expect(await again.next()).toMatchObject({ id: revision, data: { kind: "events", revision } });
  }
});

it("advances the event id while no watched key changes", async () => {
  const watch = await EventReader.open(0, "/v1/watch/silent?initial");
  await watch.next();
  const other = await put("elsewhere");
  const next = watch.next();
  await until("a bookmark", () => (Number(watch.lastId) >= other ? 1 : null));
  await put("silent");
  expect((await next).data.events).toMatchObject([{ key: "silent" }]);
});

it("reports a compacted revision, or restarts from the state if that was requested", async () => {
  const old = await put("large", "begins");
  const value = "x".repeat(1 << 20);
  await Promise.all(Array.from({ length: 70 }, () => put("large", value)));
  const rejected = await rejectionOf(1, "/v1/watch/large", String(old));
  expect(rejected).toMatchObject({ status: 410, code: "DT_KV_COMPACTED" });
  expect(rejected["oldestRevision"]).toBeGreaterThan(old);
  const read = await rejectionOf(1, `/v1/kv/large?revision=${old}`);
  expect(read).toMatchObject({ status: 410, code: "DT_KV_COMPACTED" });
  expect(read["oldestRevision"]).toBeGreaterThan(old);
  const watch = await EventReader.open(1, "/v1/watch/large?initial", String(old));
  expect(await watch.next()).toMatchObject({ data: { kind: "state", events: [{ key: "large" }] } });
});

it.each([
  ["only=both", "DT_HTTP_REQUEST"],
  ["from=0", "DT_KV_REQUEST_MALFORMED"],
  ["from=1&initial", "DT_KV_REQUEST_MALFORMED"],
  ["recursive&prefix", "DT_KV_REQUEST_MALFORMED"],
  ["Recursive", "DT_HTTP_REQUEST"],
])("rejects a watch with %s", async (query, code) => {
  expect(await rejectionOf(0, `/v1/watch/a?${query}`)).toMatchObject({ status: 400, code });
});

it("does everything that docs/openapi.yaml describes", () => {
  expect(page.unseen("/v1/watch")).toEqual([]);
});

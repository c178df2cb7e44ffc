import { once, type EventEmitter } from "node:events";
import { until } from "@dt/test-kit";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test, vi, type TestContext } from "vitest";
import { startEtcd } from "./start-etcd.ts";
import { startStore } from "./start-store.ts";

interface Stream<T> {
  write(request: T): unknown;
  cancel(): void;
}

interface HttpResponse {
  readonly header: { readonly revision: string };
}

/** Returns the next response without server-specific fields. Rejects if the stream fails. */
async function nextOf(stream: object): Promise<object> {
  const [{ header, ...reply }] = (await once(stream as EventEmitter, "data")) as [HttpResponse];
  return { ...reply, revision: header.revision };
}

/** Sends the requests one at a time and returns the response to each. */
async function converse<T>(stream: Stream<T>, requests: readonly T[]): Promise<object[]> {
  onTestFinished(() => stream.cancel());
  const responses: object[] = [];
  for (const request of requests) {
    const reply = nextOf(stream);
    stream.write(request);
    responses.push(await reply);
  }
  return responses;
}

/** Checks that `talk` gets the same results from this server and from a real etcd. */
async function compare(
  context: TestContext,
  talk: (client: Etcd3) => Promise<unknown>,
): Promise<void> {
  const etcd = await startEtcd(context);
  const addresses = await startStore();
  const heard: unknown[] = [];
  for (const address of [...addresses, etcd]) {
    const client = new Etcd3({ hosts: `http://${address}` });
    onTestFinished(() => client.close());
    heard.push(await talk(client));
  }
  const [mine, theirs] = heard;
  expect(mine).toEqual(theirs);
}

test("rejects an invalid watch like etcd, and the other watches of the stream continue", async (context) => {
  const key = (text: string): Buffer => Buffer.from(text);
  const creations = [
    { key: key("a"), watch_id: 7 },
    { key: key("b"), watch_id: 7 },
    { key: key("z"), range_end: key("b") },
    { key: key("z"), range_end: key("z") },
    { key: key("") },
    { key: key(""), range_end: key("\0") },
    { key: key("c"), watch_id: -5 },
  ];
  await compare(context, async (client) => {
    const stream = await client.watchClient.watch();
    const responses = await converse(
      stream,
      creations.map((create_request) => ({ create_request })),
    );
    const event = nextOf(stream);
    await client.put("a").value("1");
    return [...responses, Object.keys(await event)];
  });
});

test("reports the store's revision as the progress of an idle watch, like etcd", async (context) => {
  const key = Buffer.from("quiet");
  await compare(context, async (client) => {
    const stream = await client.watchClient.watch();
    const created = await converse(stream, [{ create_request: { key } }]);
    // At first, the store sends a bookmark each time the revision doubles.
    for (let count = 0; count < 20; count++) {
      await client.put("other").value("1");
    }
    return [created, await converse(stream, [{ progress_request: {} }, { progress_request: {} }])];
  });
});

test("reports an invalid lease as expired like etcd, and renews the others on the stream", async (context) => {
  await compare(context, async (client) => {
    await client.leaseClient.leaseGrant({ ID: 5, TTL: 600 });
    const stream = await client.leaseClient.leaseKeepAlive();
    const ids = [5, 0, -4, 6, 5];
    return converse(
      stream,
      ids.map((ID) => ({ ID })),
    );
  });
});

test("never reports progress before the revision of a sent event", async () => {
  const addresses = await startStore();
  const client = new Etcd3({ hosts: `http://${addresses[0]}` });
  onTestFinished(() => client.close());
  const stream = await client.watchClient.watch();
  const keys = ["busy", "quiet"].map((key) => ({ create_request: { key: Buffer.from(key) } }));
  await converse(stream, keys);
  const revisions: number[] = [];
  stream.on("data", (reply) => revisions.push(Number((reply as HttpResponse).header.revision)));
  for (let round = 0; round < 10; round++) {
    await client.put("other").value("1");
    stream.write({ progress_request: {} });
    await client.put("busy").value("1");
  }
  // One event and one progress response per round.
  await until("all responses", () => (revisions.length >= 20 ? true : null));
  expect(revisions).toEqual(revisions.toSorted((a, b) => a - b));
});

test("reports progress without waiting for a timer, and notifies idle watches periodically", async () => {
  const addresses = await startStore(3);
  const client = new Etcd3({ hosts: `http://${addresses[1]}` });
  onTestFinished(() => client.close());
  // Stops the periodic bookmarks.
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const stream = await client.watchClient.watch();
  // With both filters, the watch gets no events.
  await converse(stream, [
    { create_request: { key: Buffer.from("a"), filters: [0, 1], progress_notify: true } },
  ]);
  for (let round = 0; round < 10; round++) {
    const next = nextOf(stream);
    await client.put("a").value("1");
    const { revision } = (await client.delete().key("a")).header;
    stream.write({ progress_request: {} });
    expect(await next).toMatchObject({ watch_id: "-1", revision });
  }
  const notification = nextOf(stream);
  vi.advanceTimersByTime(5000);
  expect(await notification).toMatchObject({ watch_id: "0", revision: "21", events: [] });
});

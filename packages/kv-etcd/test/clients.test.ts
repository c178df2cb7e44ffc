import { connect, constants, type ClientHttp2Stream, type OutgoingHttpHeaders } from "node:http2";
import { until } from "@dt/test-kit";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test } from "vitest";
import { startStore } from "./start-store.ts";

test("the npm package etcd3 elects a leader, and the next candidate after it resigns", async () => {
  const addresses = await startStore(3);
  const elections = addresses.map((address) => {
    const client = new Etcd3({ hosts: `http://${address}` });
    onTestFinished(() => client.close());
    return client.election("head");
  });
  const [first, second, third] = elections;
  if (first === undefined || second === undefined || third === undefined) {
    throw new Error("a client is missing");
  }
  const one = await first.campaign("one").wait();
  const observer = await third.observe();
  onTestFinished(() => observer.cancel());
  expect(observer.leader()).toBe("one");
  await one.proclaim("still one");
  await until("what is new", () => (observer.leader() === "still one" ? true : null));

  const two = second.campaign("two");
  const elected = two.wait();
  let isElected = false;
  two.on("elected", () => (isElected = true));
  await new Promise((resolve) => {
    two.once("_isWaiting", resolve);
  });
  expect([isElected, await second.leader()]).toEqual([false, "still one"]);
  await one.resign();
  await elected;
  await until("the next one", () => (observer.leader() === "two" ? true : null));
  await two.resign();
});

test("the npm package etcd3 retries an STM transaction after a conflict", async () => {
  const addresses = await startStore();
  const client = new Etcd3({ hosts: `http://${addresses[0]}` });
  onTestFinished(() => client.close());
  await client.put("stock").value(5);
  const seen: (number | null)[] = [];
  await client.stm().transact(async (transaction) => {
    const stock = await transaction.get("stock").number();
    seen.push(stock);
    if (seen.length === 1) {
      await client.put("stock").value(3);
    }
    await transaction.put("stock").value((stock ?? 0) - 1);
    await transaction.put("sold").value(1);
  });
  expect(seen).toEqual([5, 3]);
  expect(await client.getAll().numbers()).toEqual({ stock: 2, sold: 1 });
});

test("a call that requires a leader waits briefly for an election", async () => {
  let checksLeft = 1;
  const [address] = await startStore(1, () => checksLeft-- > 0);
  const session = connect(`http://${address}`);
  onTestFinished(() => session.destroy());
  const call = () =>
    new Promise((resolve, reject) => {
      const path = "/etcdserverpb.Lease/LeaseLeases";
      session
        .request({
          ":method": "POST",
          ":path": path,
          "content-type": "application/grpc",
          hasleader: "true",
        })
        .on("response", (headers) => resolve(headers["grpc-message"] ?? "served"))
        .on("error", reject)
        .resume()
        .end(Buffer.alloc(5));
    });
  expect(await call()).toBe("served");
  checksLeft = Infinity;
  expect(await call()).toBe("etcdserver: no leader");
});

interface HttpResponse {
  readonly error?: string;
  readonly key?: string;
  readonly count?: string;
  readonly leader?: object;
  readonly kv?: { readonly value: string };
}

test("serves the lock and election services", async () => {
  const addresses = await startStore();
  const encode = (text: string): string => Buffer.from(text).toString("base64");
  const post = async (path: string, body: object): Promise<HttpResponse> => {
    const response = await fetch(`http://${addresses[0]}/v3/${path}`, {
      method: "POST",
      body: JSON.stringify(body),
    });
    return (await response.json()) as HttpResponse;
  };
  for (const ID of ["16", "17"]) {
    await post("lease/grant", { ID, TTL: "600" });
  }
  const name = encode("job");
  const first = await post("lock/lock", { name, lease: "16" });
  expect(first.key).toBe(encode("job/10"));
  let isLocked = false;
  const second = post("lock/lock", { name, lease: "17" }).then((reply) => {
    isLocked = true;
    return reply;
  });
  const queue = { key: encode("job/"), range_end: encode("job0") };
  await until("the second", async () =>
    (await post("kv/range", queue)).count === "2" ? true : null,
  );
  expect(isLocked).toBe(false);
  await post("lock/unlock", { key: first.key });
  expect((await second).key).toBe(encode("job/11"));

  const head = encode("head");
  expect(await post("election/leader", { name: head })).toMatchObject({
    error: "election: no leader",
  });
  const { leader } = await post("election/campaign", {
    name: head,
    lease: "16",
    value: encode("a"),
  });
  expect(leader).toMatchObject({ name: head, key: encode("head/10"), lease: "16" });
  const next = post("election/campaign", { name: head, lease: "17", value: encode("b") });
  await post("election/proclaim", { leader, value: encode("c") });
  expect((await post("election/leader", { name: head })).kv?.value).toBe(encode("c"));
  await post("election/resign", { leader });
  expect((await next).leader).toMatchObject({ key: encode("head/11") });
  expect(await post("election/proclaim", { leader })).toMatchObject({
    error: "election: not leader",
  });
  expect((await post("election/leader", { name: head })).kv?.value).toBe(encode("b"));
});

test.each(["nothing else", "a watch"])(
  "completes a call whose client closes the connection right after it, with %s open",
  async (other) => {
    const addresses = await startStore();
    const session = connect(`http://${addresses[0]}`);
    onTestFinished(() => session.destroy());
    const closed = new Promise((resolve) => {
      session.once("close", () => resolve("closed"));
    });
    const request = (path: string): ClientHttp2Stream =>
      session.request({
        ":method": "POST",
        ":path": `/etcdserverpb.${path}`,
        "content-type": "application/grpc",
      });
    await new Promise((resolve) => {
      session.once("remoteSettings", resolve);
    });
    const watch = other === "a watch" ? request("Watch/Watch") : null;
    if (watch !== null) {
      watch.write(Buffer.from("00000000080a060a0161120100", "hex"));
      await new Promise((resolve) => {
        watch.once("data", resolve);
      });
    }
    const call = request("KV/Range");
    const status = new Promise((resolve, reject) => {
      call.once("trailers", (trailers) => resolve(trailers["grpc-status"]));
      call.once("error", reject).resume();
    });
    call.end(Buffer.from("00000000060a0161120100", "hex"));
    // The GOAWAY is sent before the call.
    session.close();
    expect(await status).toBe("0");
    watch?.close(constants.NGHTTP2_CANCEL);
    expect(await closed).toBe("closed");
  },
);

test("aborted calls and malformed messages do not affect other clients", async () => {
  const addresses = await startStore();
  const url = `http://${addresses[0]}`;
  const range = Buffer.from("00000000060a0161120100", "hex");
  const watch = Buffer.from("00000000080a060a0161120100", "hex");
  const head = (path: string): OutgoingHttpHeaders => ({
    ":method": "POST",
    ":path": `/etcdserverpb.${path}`,
    "content-type": "application/grpc",
  });
  const client = new Etcd3({ hosts: url });
  onTestFinished(() => client.close());
  await client.put("a").value("x".repeat(100_000));
  for (let round = 0; round < 20; round++) {
    const session = connect(url).on("error", () => {});
    const streams = Array.from({ length: 40 }, (_, at) => {
      const stream = session.request(head(at % 2 === 0 ? "KV/Range" : "Watch/Watch"));
      stream.on("error", () => {});
      const valid = at % 2 === 0 ? range : watch;
      stream.write(at % 4 === 3 ? Buffer.from("garbage, and more") : valid);
      return stream;
    });
    for (const [at, stream] of streams.entries()) {
      if (at % 8 === 0) {
        await new Promise((resolve) => {
          setTimeout(resolve, round % 4);
        });
      }
      stream.close(constants.NGHTTP2_CANCEL);
    }
    session.destroy();
  }
  await client.put("a").value("1");
  expect(await client.get("a").string()).toBe("1");
});

test("a slow watcher blocks no other client and receives every change", async () => {
  const addresses = await startStore();
  const client = new Etcd3({ hosts: `http://${addresses[0]}` });
  onTestFinished(() => client.close());
  const end = new AbortController();
  const watched = await fetch(`http://${addresses[0]}/v3/watch`, {
    method: "POST",
    body: JSON.stringify({ create_request: { key: Buffer.from("big").toString("base64") } }),
    signal: end.signal,
  });
  const count = 50;
  // More than the socket buffers hold.
  for (let at = 1; at <= count; at++) {
    await client.put("big").value("x".repeat(200_000));
  }
  expect(await client.get("big").string()).toHaveLength(200_000);
  const chunks: Buffer[] = [];
  let lines = 0;
  for await (const chunk of watched.body ?? []) {
    chunks.push(Buffer.from(chunk));
    lines += chunk.filter((byte: number) => byte === 10).length;
    // The first line confirms the creation of the watch.
    if (lines > count) {
      break;
    }
  }
  const text = Buffer.concat(chunks).toString();
  const versions = [...text.matchAll(/"version":"(?<at>\d+)"/gu)].map((found) => Number(found[1]));
  expect(versions).toEqual(Array.from({ length: count }, (_, at) => at + 1));
  end.abort();
});

test("the gateway accepts and returns JSON", async () => {
  const addresses = await startStore();
  const url = `http://${addresses[0]}`;
  const encode = (text: string): string => Buffer.from(text).toString("base64");
  const post = async (path: string, body: unknown): Promise<[number, object]> => {
    const response = await fetch(`${url}/v3/${path}`, {
      method: "POST",
      body: typeof body === "string" ? body : JSON.stringify(body),
    });
    return [response.status, (await response.json()) as object];
  };
  expect(await (await fetch(`${url}/version`)).json()).toEqual({
    etcdserver: "3.5.24",
    etcdcluster: "3.5.0",
  });
  await post("kv/put", { key: encode("a"), value: encode("1") });
  const [status, found] = await post("kv/range", { key: encode("a"), rangeEnd: encode("b") });
  expect(status).toBe(200);
  expect(found).toMatchObject({
    kvs: [{ key: encode("a"), value: encode("1"), version: "1" }],
    count: "1",
  });
  expect(await post("kv/put", { key: encode("a"), lease: "77" })).toEqual([
    404,
    {
      error: "etcdserver: requested lease not found",
      message: "etcdserver: requested lease not found",
      code: 5,
    },
  ]);
  expect((await post("kv/range", "{"))[0]).toBe(400);
  expect((await post("kv/range", { key: "?" }))[1]).toMatchObject({
    error: 'key: expected base64, but got "?"',
  });
  expect((await post("kv/range", { kee: "" }))[1]).toMatchObject({
    error: "etcdserver: key is not provided",
  });
  expect((await post("nothing", {}))[0]).toBe(404);
  const rejection = "etcdserver: not supported; back up the cluster with: dt backup save FILE";
  expect(await post("maintenance/snapshot", {})).toMatchObject([501, { error: rejection }]);

  const end = new AbortController();
  const watched = await fetch(`${url}/v3/watch`, {
    method: "POST",
    body: JSON.stringify({ create_request: { key: encode("a") } }),
    signal: end.signal,
  });
  const lines: string[] = [];
  const reading = (async () => {
    for await (const chunk of watched.body ?? []) {
      lines.push(...Buffer.from(chunk).toString().trim().split("\n"));
    }
  })().catch(() => {});
  await until("the begin", () => (lines.length === 1 ? true : null));
  // Patroni identifies the leader by the lease.
  await post("lease/grant", { ID: "78", TTL: "60" });
  await post("kv/put", { key: encode("a"), lease: "78" });
  await until("the lease", () => (lines.length === 2 ? true : null));
  expect(JSON.parse(lines[1] ?? "")).toMatchObject({
    result: { events: [{ kv: { lease: "78" } }] },
  });
  await post("kv/deleterange", { key: encode("a") });
  await until("the change", () => (lines.length === 3 ? true : null));
  expect(JSON.parse(lines[2] ?? "")).toMatchObject({
    result: { events: [{ type: "DELETE", kv: { key: encode("a") } }] },
  });
  end.abort();
  await reading;
});

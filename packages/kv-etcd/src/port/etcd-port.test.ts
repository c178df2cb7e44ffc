import { once } from "node:events";
import {
  connect as connectHttp2,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
} from "node:http2";
import { connect, type Socket } from "node:net";
import type { KvChange, KvClient } from "@dt/kv";
import { expect, it, onTestFinished } from "vitest";
import type { EtcdHost } from "../etcd-host.ts";
import { EtcdPort, type EtcdPortOptions } from "./etcd-port.ts";

const CHANGES = 100;

/** A host whose store delivers many large changes to every watch. */
class BusyHost {
  readonly clusterId = "busy";
  readonly nodeId = 1;
  readonly access = {
    isOn: false,
    identify: async () => ({ kind: "none", name: "" }),
    allows: () => true,
    onChange: new Set(),
  };
  readonly taken = Promise.withResolvers<void>();
  takenCount = 0;

  async store(): Promise<KvClient> {
    const client = { count: async () => ({ revision: 1 }), watch: async () => this.#changes() };
    return client as unknown as KvClient;
  }

  term(): number {
    return 1;
  }

  async members(): Promise<[]> {
    return [];
  }

  async *#changes(): AsyncGenerator<KvChange> {
    const value = Buffer.alloc(1 << 20);
    for (let revision = 2; revision < 2 + CHANGES; revision++) {
      this.takenCount++;
      this.taken.resolve();
      const versions = { createRevision: 2, modRevision: revision, version: revision - 1 };
      const node = { kind: "value", value, createdMs: 0, updatedMs: 0, ...versions } as const;
      yield { kind: "events", revision, events: [{ key: "a", node, previous: null }] };
    }
  }
}

async function listen(host: BusyHost, options?: EtcdPortOptions): Promise<number> {
  const port = new EtcdPort(host as unknown as EtcdHost, options);
  onTestFinished(() => port.close());
  return port.listen("127.0.0.1", 0);
}

function openSocket(port: number): Socket {
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  onTestFinished(() => void socket.destroy());
  return socket;
}

function openSession(port: number): ClientHttp2Session {
  const session = connectHttp2(`http://127.0.0.1:${port}`).on("error", () => {});
  onTestFinished(() => session.destroy());
  return session;
}

function request(session: ClientHttp2Session, path: string, frame: string): ClientHttp2Stream {
  const stream = session.request({
    ":method": "POST",
    ":path": `/etcdserverpb.${path}`,
    "content-type": "application/grpc",
  });
  stream.on("error", () => {}).write(Buffer.from(frame, "hex"));
  return stream;
}

it("closes a connection above the limit and serves the others", async () => {
  const port = await listen(new BusyHost(), { maxConnections: 1 });
  const first = openSocket(port);
  await once(first, "connect");
  await once(openSocket(port), "close");
  first.write("GET /version HTTP/1.1\r\nhost: localhost\r\n\r\n");
  const [reply] = (await once(first, "data")) as [Buffer];
  expect(reply.toString()).toContain("200 OK");
});

it("advertises the maximum number of streams", async () => {
  const session = openSession(await listen(new BusyHost()));
  await once(session, "remoteSettings");
  expect(session.remoteSettings.maxConcurrentStreams).toBe(10_000);
});

it("keeps a connection that cancels thousands of watches", async () => {
  const session = openSession(await listen(new BusyHost()));
  for (let round = 0; round < 30; round++) {
    const watches = Array.from({ length: 100 }, () => request(session, "Watch/Watch", ""));
    await new Promise((resolve) => session.settings({}, resolve));
    await Promise.all(
      watches.map(
        (watch) => new Promise<void>((closed) => watch.close(constants.NGHTTP2_CANCEL, closed)),
      ),
    );
  }
  const [headers] = await once(session.request({ ":path": "/version" }), "response");
  expect(headers[":status"]).toBe(200);
});

it("reports a connection that exceeds the limit on canceled calls", async () => {
  const addresses: string[] = [];
  const socket = openSocket(
    await listen(new BusyHost(), { onProtocolError: (_, address) => addresses.push(address) }),
  );
  const [settings, get, cancel] = [
    "000000040000000000",
    "000006010500000001828684010161",
    "00000403000000000100000008",
  ];
  socket.resume().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  socket.write(Buffer.from(settings + get + cancel.repeat(100_000), "hex"));
  await expect.poll(() => addresses).toEqual([expect.stringContaining("127.0.0.1:")]);
});

it("buffers little for an unread watch and serves other calls", async () => {
  const host = new BusyHost();
  const port = await listen(host);
  const session = openSession(port);
  request(session, "Watch/Watch", "00000000080a060a0161120100");
  await host.taken.promise;
  for (const each of [session, openSession(port)]) {
    const call = request(each, "Cluster/MemberList", "0000000000");
    call.resume();
    const [trailers] = (await once(call, "trailers")) as [object];
    expect(trailers).toMatchObject({ "grpc-status": "0" });
  }
  expect(host.takenCount).toBeLessThan(CHANGES / 10);
});

it.each(["Check", "Watch"])("reports SERVING to gRPC health's %s", async (method) => {
  const call = openSession(await listen(new BusyHost())).request({
    ":method": "POST",
    ":path": `/grpc.health.v1.Health/${method}`,
    "content-type": "application/grpc",
  });
  call.on("error", () => {}).end(Buffer.alloc(5));
  expect(await once(call, "data")).toEqual([Buffer.from("00000000020801", "hex")]);
});

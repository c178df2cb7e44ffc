import { once } from "node:events";
import { connect } from "node:net";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import pino from "pino";
import { expect, it, onTestFinished } from "vitest";
import { HostGuard } from "../src/http/host-guard.ts";
import { HttpPort } from "../src/http/http-port.ts";
import type { Route } from "../src/http/route.ts";
import { ask, startNodes } from "./monitored-nodes.ts";

const VERBOSE = "/readyz?verbose";

it("serves liveness and readiness probes, and rejects other methods and paths", async () => {
  const [node] = await startNodes(1, 1, { http: { api: true, console: true } });
  const { httpPort = 0 } = node ?? {};
  expect(await ask(httpPort, "/livez")).toMatchObject({ status: 200, body: "ok\n" });
  await until("a leader", async () => ((await ask(httpPort, "/readyz")).status === 200 ? 1 : null));
  const { body } = await ask(httpPort, VERBOSE);
  expect(body).toBe(
    "[+]running ok\n[+]group ok\n[+]leader ok\n[+]applied ok\nreadyz check passed\n",
  );
  expect(await ask(httpPort, "/readyz", { method: "HEAD" })).toMatchObject({
    status: 200,
    body: "",
  });
  expect((await ask(httpPort, "/livez", { method: "POST" })).status).toBe(405);
  expect((await ask(httpPort, "/metrics/", { method: "POST" })).status).toBe(404);
  expect((await ask(httpPort, "//")).status).toBe(404);
  for (const [foreign, status] of [
    [{ Host: "evil.example" }, 421],
    [{ Origin: "https://evil.example" }, 403],
  ] as const) {
    for (const path of ["/livez", "/metrics", "/v1/list/", "/console/"]) {
      expect([path, (await ask(httpPort, path, { headers: foreign })).status]).toEqual([
        path,
        status,
      ]);
    }
  }
  const headers = { "x-large": "x".repeat(40_000) };
  expect((await ask(httpPort, "/livez", { headers })).status).toBe(431);
});

it("is live but not ready without a leader", async () => {
  const [node] = await startNodes(3, 1);
  const { httpPort = 0 } = node ?? {};
  const { status, body } = await ask(httpPort, VERBOSE);
  expect(status).toBe(503);
  expect(body).toContain("[+]group ok\n[-]leader failed: no known leader\n");
  expect((await ask(httpPort, "/livez")).status).toBe(200);
});

it("responds to probes despite many idle connections", async () => {
  const [node] = await startNodes(1, 1, { http: { maxConnections: 100 } });
  const { httpPort = 0 } = node ?? {};
  const silent = Array.from({ length: 150 }, () => connect(httpPort, "127.0.0.1"));
  onTestFinished(() => silent.forEach((socket) => socket.destroy()));
  silent.forEach((socket) => socket.on("error", () => {})); // The oldest are closed.
  await Promise.all(silent.map((socket) => once(socket, "connect")));
  expect((await ask(httpPort, "/livez")).status).toBe(200);
  await until("room", () => (silent.filter(({ closed }) => closed).length >= 50 ? true : null));
});

it("applies no idle timeout while a request is processed, only while the response is sent", async () => {
  const limits: unknown[] = [];
  const route: Route = {
    GET: async ({ request: { socket } }) => {
      limits.push(socket.timeout);
      const body = async function* (): AsyncGenerator<string> {
        limits.push(socket.timeout);
        yield "done";
      };
      return { status: 200, body: body() };
    },
  };
  const port = new HttpPort({
    routes: new Map([["/work", route]]),
    guard: new HostGuard([], () => false),
    tls: null,
    maxConnections: 10,
    logger: pino({ level: "silent" }),
  });
  const [number = 0] = await freePorts(1);
  await port.listen({ host: "127.0.0.1", port: number });
  onTestFinished(() => port.close());
  expect(await ask(number, "/work")).toMatchObject({ status: 200, body: "done" });
  expect(limits).toEqual([0, 30_000]);
});

it("counts client requests in both metrics formats", async () => {
  const [node] = await startNodes(1);
  const { httpPort = 0, port = 0 } = node ?? {};
  const client = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
  onTestFinished(() => client.close());
  const tree = new KvClient(client, { groupId: 1 });
  for (const value of ["1", "2", "3"]) {
    await tree.put("key", value);
  }
  const plain = await ask(httpPort, "/metrics");
  expect(plain.type).toBe("text/plain; version=0.0.4; charset=utf-8");
  expect(plain.body).toContain('dt_rpc_requests_total{command="kv.put",status="ok"} 3\n');
  expect(plain.body).toContain('dt_raft_leading{group="1"} 1\n');
  expect(plain.body).toContain('dt_raft_leader_changes_total{group="1"} 1\n');
  expect(plain.body).toContain('dt_kv_nodes{group="1"} 1\n');
  for (const name of ["dt_log_flush_seconds", "dt_raft_commit_seconds", "dt_raft_apply_seconds"]) {
    const count = Number(new RegExp(`^${name}_count (\\d+)$`, "mu").exec(plain.body)?.[1]);
    expect({ name, isCounted: count >= 3 }).toEqual({ name, isCounted: true });
  }
  const headers = { Accept: "application/openmetrics-text;version=1.0.0" };
  const open = await ask(httpPort, "/metrics", { headers });
  expect(open.type).toBe("application/openmetrics-text; version=1.0.0; charset=utf-8");
  expect(open.body).toContain("# TYPE dt_rpc_requests counter\n");
  expect(open.body.endsWith("# EOF\n")).toBe(true);
});

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { scramCredentials } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { writeText } from "../src/client/transports.ts";
import { connect, defineService, type Method, type Service } from "../src/index.ts";
import { InspectCommand } from "../src/inspection/protocol.ts";
import { SlowCalls } from "../src/shard/slow-calls.ts";
import { PeerReports } from "../src/watchdog/peer-reports.ts";
import { Watchdog } from "../src/watchdog/watchdog.ts";
import { Cluster, errorLog, TIMEOUT } from "./cluster.kit.ts";

const PROGRAM = new URL("blocking-process.kit.js", import.meta.url);
type Blocking = Service<{ add: Method<boolean, number>; count: Method<boolean, number, "read"> }>;

async function startProcesses(...options: string[]) {
  const directory = scratchDirectory();
  const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join();
  const nodes: ChildProcess[] = [];
  let log = "";
  const start = async (at: number): Promise<void> => {
    const argv = [members, String(at + 1), join(directory, String(at)), ...options];
    const node = fork(PROGRAM, argv, { silent: true, execArgv: [] });
    nodes[at] = node;
    node.stderr?.on("data", (text: Buffer) => (log += String(text)));
    onTestFinished(async () => void (node.kill("SIGKILL") && (await once(node, "exit"))));
    await once(node, "message");
  };
  await Promise.all([0, 1, 2].map((at) => start(at)));
  const client = await connect<Blocking>("blocking", members, {
    ...TIMEOUT,
    user: "ann",
    password: "secret",
  });
  onTestFinished(() => client.close());
  const ended = (): number => nodes.findIndex(({ signalCode }) => signalCode !== null);
  return {
    client,
    members,
    log: () => log,
    endlessRuns: () => log.split("started an endless").length - 1,
    restart: () => until("a node to end", () => ended() >= 0).then(() => start(ended())),
    leader: () =>
      until("a leader", async () => {
        const roles = await Promise.all(
          nodes.map((node) => (node.send(""), once(node, "message"))),
        );
        return nodes.find((_, at) => roles[at]?.[0] === true);
      }),
  };
}

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

describe("on three processes", () => {
  test("an endless read blocks only one node, which names it", async () => {
    const { client, log, endlessRuns } = await startProcesses("Infinity", "not isolated");
    expect(await client.add(false)).toBe(1);
    await expect(client.count(true, { timeoutMs: 4000 })).rejects.toThrow("DT_RAFT_");
    expect(await client.count(false)).toBe(1);
    await expect(client.count(true, { timeoutMs: 1000 })).rejects.toThrow("DT_RAFT_");
    expect([await client.add(false), await client.count(false), endlessRuns()]).toEqual([2, 2, 1]);
    await expect.poll(log).toMatch(/still blocking.*"method":"count"/u);
  });

  test("with maxBlockMs, an endless read, write or live read ends only one process", async () => {
    const { client, log, endlessRuns, restart } = await startProcesses("1500", "not isolated");
    await expect(client.count(true)).rejects.toMatchObject({ code: "DT_SERVICE_BLOCKED" });
    await restart();
    await expect(client.add(true)).rejects.toThrow("DT_SERVICE_BLOCKED");
    await expect(client.add(true)).rejects.toMatchObject({
      code: "DT_SERVICE_BLOCKED",
      mayHaveExecuted: false,
    });
    await restart();
    const counts = client.count.watch(false);
    expect((await counts.next()).value).toBe(0);
    await expect(client.count.watch(true).next()).rejects.toMatchObject({
      code: "DT_SERVICE_BLOCKED",
    });
    expect([await client.add(false), (await counts.next()).value, endlessRuns()]).toEqual([
      1, 1, 3,
    ]);
    expect(log()).toMatch(/exceeded maxBlockMs.*"method":"add"/u);
  });

  test("by default, other inputs do not run until the ended node is back", async () => {
    const { client, restart } = await startProcesses("1500");
    expect(await client.count(false)).toBe(0);
    await expect(client.count(true)).rejects.toMatchObject({ code: "DT_SERVICE_BLOCKED" });
    await expect(client.count(false)).rejects.toThrow("isolateSlowMethods disables it");
    expect(await client.add(false)).toBe(1);
    await restart();
    await expect.poll(() => client.count(false), { timeout: TIMEOUT.timeoutMs }).toBe(1);
  });

  test("a method may exceed maxBlockMs while an inspector is open", async () => {
    const { client, log } = await startProcesses("1000", "inspected");
    await expect(client.count(true, { timeoutMs: 1000 })).rejects.toThrow("DT_RAFT_");
    await expect.poll(log).toContain("still blocking");
    expect(log()).not.toContain("exceeded maxBlockMs");
  });

  test("other calls survive a frozen and a crashed leader, and only members report calls", async () => {
    const { client, leader, members } = await startProcesses("1500");
    const counts = client.count.watch(false);
    await counts.next();
    for (const [at, signal] of (["SIGSTOP", "SIGKILL"] as const).entries()) {
      const node = await leader();
      node.kill(signal);
      const [added, next] = await Promise.all([
        client.add(false),
        counts.next(),
        client.count(false),
      ]);
      expect([added, next.value]).toEqual([at + 1, at + 1]);
      node.kill("SIGCONT");
    }
    await using raft = new RaftClient({
      endpoints: members,
      ...TIMEOUT,
      rpc: { auth: scramCredentials("ann", "secret") },
    });
    await expect(
      raft.call(InspectCommand.slowCall, 2, writeText, "{}", () => null),
    ).rejects.toMatchObject({ remoteCode: "DT_RPC_DENIED" });
  });
});

test("a slow live read is logged, ends with an error, and does not run again", async () => {
  let runs = 0;
  const Reports = defineService({
    name: "reports",
    state: () => ({}),
    methods: ({ read }) => ({ report: read(() => (runs++, block(5000))) }),
  });
  const cluster = await Cluster.start(Reports, 1);
  const client = await cluster.connect(Reports);
  await expect(client.report.watch().next()).rejects.toMatchObject({ code: "DT_SERVICE_LIMIT" });
  await expect(client.report.watch().next()).rejects.toMatchObject({ code: "DT_SERVICE_LIMIT" });
  expect(runs).toBe(1);
  expect([...cluster.warnings.values()].join()).toContain("a method has blocked the node");
});

test("a replica read waits for the same read on another node, unless that is known to be brief", () => {
  const context = {
    group: { options: { electionTimeoutMinMs: 1500, heartbeatMs: 300 } },
    after: () => () => {},
  };
  const calls = new SlowCalls(context as never);
  const reports = [
    ["running", 300],
    ["returned", 1000],
    ["running", 300],
    ["running", 1200],
    ["running", 300],
  ] as const;
  const waits = reports.map(
    ([state, ms]) => (calls.note({ key: 1, state, ms }), calls.has(1, true)),
  );
  expect(waits).toEqual([true, false, false, true, true]);
  calls.note({ key: 1, state: "returned", ms: 1000 });
  expect(calls.has(1, false)).toBe(true);
});

test("a call does not wait for a whole round of live reads", async () => {
  let runs = 0;
  const Pages = defineService({
    name: "pages",
    state: () => ({ isSlow: false }),
    methods: ({ write, read }) => ({
      slowDown: write((state) => (state.isSlow = true)),
      page: read(z.int(), ({ isSlow }) => void (isSlow && (runs++, block(10)))),
      runs: read(() => runs),
    }),
  });
  const client = await (await Cluster.start(Pages, 1)).connect(Pages);
  await Promise.all(Array.from({ length: 500 }, (_, at) => client.page.watch(at).next()));
  await client.slowDown();
  expect(
    await until("the round to start", () => client.runs().then((count) => count || null)),
  ).toBeLessThan(250);
});

test("the watchdog accepts TLS options that are a Proxy", () => {
  const tls = new Proxy({ ca: new Proxy(rootCertificates.slice(0, 1), {}) }, {});
  const node = { peerSecurity: () => ({ clientOptions: { tls } }) };
  const group = { groupId: 2, configuration: { members: [] } };
  const watchdog = new Watchdog("a", group as never, node as never, Infinity, errorLog().logger);
  onTestFinished(() => watchdog.close());
  expect(() => watchdog.enter("add", 1)).not.toThrow();
  watchdog.leave();
});

test("the watchdog accepts certificates that were Buffers, and returns the error of a member that is down", async () => {
  const peers = (await freePorts(1)).map((port) => ({ host: "127.0.0.1", port }));
  const tls = structuredClone({ ca: [Buffer.from(rootCertificates[0] ?? "")] });
  const replica = { service: "a", groupId: 2, methods: [], maxBlockMs: 1000, login: undefined };
  const reports = new PeerReports({ ...replica, peers, tls });
  expect(await reports.send({ key: 1, ms: 1, state: "returned" })).toEqual([
    expect.stringContaining("DT_RPC_"),
  ]);
});

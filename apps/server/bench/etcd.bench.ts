// Compares the etcd port with etcd itself: calls per second, and server CPU time per call.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing";
import { startCluster } from "../src/index.ts";
import { GrpcCaller, JsonCaller, type EtcdCaller } from "./etcd-caller.ts";
import { processorMs } from "./processor-time.ts";

const IN_FLIGHT = 200;
const CONNECTIONS = 4;
const ROUNDS = 5;
const WARM_UP_MS = 500;
const MEASURE_MS = 1500;

const KEY = Buffer.from("/bench/k");
const VALUE = Buffer.alloc(256, "v");
const GRPC_KEY = Buffer.concat([Buffer.from([0x0a, KEY.length]), KEY]);
const GRPC_VALUE = Buffer.concat([Buffer.from([0x12, 0x80, 0x02]), VALUE]);
const JSON_KEY = { key: KEY.toString("base64") };
const JSON_VALUE = { value: VALUE.toString("base64") };

const CALLS: Readonly<Record<string, (address: string) => EtcdCaller>> = {
  "put, gRPC": (address) => grpcCaller(address, "Put", Buffer.concat([GRPC_KEY, GRPC_VALUE])),
  "get, gRPC": (address) => grpcCaller(address, "Range", GRPC_KEY),
  "put, JSON": (address) => new JsonCaller(address, "/v3/kv/put", { ...JSON_KEY, ...JSON_VALUE }),
  "get, JSON": (address) => new JsonCaller(address, "/v3/kv/range", JSON_KEY),
};

function grpcCaller(address: string, method: string, message: Buffer): EtcdCaller {
  return new GrpcCaller(address, CONNECTIONS, `/etcdserverpb.KV/${method}`, message);
}

interface Figures {
  readonly rate: number;
  readonly processorUs: number;
}

async function measure(caller: EtcdCaller, pid: number): Promise<Figures> {
  let count = 0;
  let isOver = false;
  const slots = Array.from({ length: IN_FLIGHT }, async () => {
    while (!isOver) {
      await caller.call();
      count++;
    }
  });
  const pause = (ms: number): Promise<void> =>
    new Promise((resolve) => {
      setTimeout(resolve, ms);
    });
  await pause(WARM_UP_MS);
  const [beforeMs, before, startMs] = [processorMs(pid), count, performance.now()];
  await pause(MEASURE_MS);
  const calls = count - before;
  const figures = {
    rate: Math.round((calls * 1000) / (performance.now() - startMs)),
    processorUs: Math.round(((processorMs(pid) - beforeMs) * 1000) / calls),
  };
  isOver = true;
  await Promise.all(slots);
  caller.close();
  return figures;
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}

const directory = mkdtempSync(join(tmpdir(), "dt-bench-"));
const [port = 0, client = 0, peer = 0] = await freePorts(3);
const cluster = await startCluster({
  directory,
  nodeCount: 1,
  settings: { log: { level: "warn" }, etcd: { listen: { port } } },
});
const [own, others] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`];
const etcd = spawn(
  "etcd",
  [
    ["--data-dir", join(directory, "etcd")],
    ["--listen-client-urls", own],
    ["--advertise-client-urls", own],
    ["--listen-peer-urls", others],
    ["--initial-advertise-peer-urls", others],
    ["--initial-cluster", `default=${others}`],
    ["--log-level", "error"],
  ].flat(),
  { stdio: "ignore" },
);
try {
  for (const each of [port, client]) {
    while ((await fetch(`http://127.0.0.1:${each}/health`).catch(() => null))?.ok !== true) {
      await new Promise(setImmediate);
    }
  }
  const seen = new Map<string, (readonly [dt: Figures, etcd: Figures])[]>();
  for (let round = 0; round < ROUNDS; round++) {
    for (const [call, open] of Object.entries(CALLS)) {
      const mine = await measure(open(`127.0.0.1:${port}`), cluster.nodes[0]?.pid ?? 0);
      const theirs = await measure(open(`127.0.0.1:${client}`), etcd.pid ?? 0);
      seen.set(call, [...(seen.get(call) ?? []), [mine, theirs]]);
    }
  }
  for (const [call, rounds] of seen) {
    const share = median(rounds.map(([mine, theirs]) => mine.rate / theirs.rate));
    const [mine, theirs] = ([0, 1] as const).map((at) => {
      const rate = median(rounds.map((two) => two[at].rate));
      return `${rate}/s, ${median(rounds.map((two) => two[at].processorUs))} us of server CPU per call`;
    });
    process.stdout.write(`${call}: ${mine}; etcd: ${theirs}; share ${share.toFixed(2)}\n`);
  }
} finally {
  etcd.kill("SIGKILL");
  await once(etcd, "exit");
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
}

import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { createGroupClient, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { createClient, RpcClient } from "@dt/rpc";
import { connect, type Method, type Service } from "@dt/service";
import { BenchChild } from "../harness/bench-child.ts";
import { runClosedLoop } from "../harness/closed-loop.ts";
import { processorSeconds } from "../harness/process-usage.ts";
import { runRounds, timing, type WarmUp } from "../harness/rounds.ts";
import { createScratch } from "../harness/scratch.ts";
import { median, rounded } from "../harness/statistics.ts";
import { Workload } from "../harness/workload.ts";
import {
  ADD,
  COUNTERS,
  type CountersOptions,
  type Input,
  GET,
  GROUP,
  readJson,
  type State,
  TABLE,
  UPSERT,
  writeJson,
} from "./counters.ts";
import { measureLargeState } from "./large-state.ts";

interface ServiceBenchOptions extends WarmUp {
  readonly seconds: number;
  readonly rounds: number;
  readonly inFlight: number;
  readonly directory: string;
}

interface Load {
  readonly state: State;
  readonly method: "add" | "get";
  readonly nodes: number;
  readonly shards?: number;
}

type Style = CountersOptions["style"];

const KEYS = 10_000;
const TIMEOUT_MS = 60_000;
const LOADS: Readonly<Record<string, Load>> = {
  rpc: { state: "none", method: "add", nodes: 1 },
  read: { state: "memory", method: "get", nodes: 1 },
  memoryWrite: { state: "memory", method: "add", nodes: 1 },
  sqliteWrite: { state: "sqlite", method: "add", nodes: 1 },
};

export function serviceCommand(): Workload {
  return new Workload(
    "service",
    "compare dt/service and typed calls with hand-written code, and replicated SQLite with plain SQLite",
  )
    .duration("--seconds <s>", "duration of each measurement", 3)
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .count("--in-flight <n>", "number of calls in flight", 256)
    .dir()
    .warmUp()
    .output()
    .runs(runServiceBench);
}

/** The CPU time is that of the client and the server together. It is 0 except on Linux. */
export async function runServiceBench(
  options: ServiceBenchOptions,
): Promise<Record<string, object>> {
  const report: Record<string, object> = {};
  for (const [name, load] of Object.entries(LOADS)) {
    const styles: Style[] =
      load.state === "sqlite" ? ["service", "handWritten"] : ["service", "handWritten", "typed"];
    const runs = await runRounds(
      options.rounds,
      styles,
      (style) => measure(load, style, options),
      "alternating",
    );
    const [serviceCpuUs = 0, handWrittenCpuUs = 0, typedCpuUs] = runs.map((each) =>
      rounded(median(each.map(({ cpuUs }) => cpuUs))),
    );
    const [, byHand = 0, typed] = runs.map((each) =>
      median(each.map(({ perSecond }) => perSecond)),
    );
    report[name] = {
      serviceCpuUs,
      handWrittenCpuUs,
      ratio: rounded(serviceCpuUs / handWrittenCpuUs),
      ...(typed !== undefined && { typedCpuUs, typedRateRatio: rounded(typed / byHand) }),
    };
  }
  const writes =
    (nodes: number, shards = 1) =>
    async () =>
      (await measure({ state: "sqlite", method: "add", nodes, shards }, "service", options))
        .perSecond;
  const sides = [
    writes(3),
    () => Promise.resolve(plainWritesPerSecond(options)),
    writes(1, 2),
    writes(2, 2),
  ];
  const runs = await runRounds(options.rounds, sides, (side) => side(), "alternating");
  const [threeNodes = 0, plain = 0, oneNode = 0, twoNodes = 0] = runs.map((each) =>
    Math.round(median(each)),
  );
  return {
    ...report,
    largeState: await measureLargeState(),
    sqliteWritesPerSecond: { threeNodes, plain, ratio: rounded(threeNodes / plain) },
    shardedWritesPerSecond: { twoNodes, oneNode, ratio: rounded(twoNodes / oneNode) },
  };
}

async function measure(
  { state, method, nodes, shards }: Load,
  style: Style,
  { seconds, warmUp, inFlight, directory }: ServiceBenchOptions,
): Promise<{ readonly cpuUs: number; readonly perSecond: number }> {
  using scratch = createScratch(directory);
  await using stack = new AsyncDisposableStack();
  const members = (await freePorts(nodes)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const children = members.map(({ nodeId }) => {
    const options: CountersOptions = {
      state,
      style,
      nodeId,
      members,
      directory: scratch.path,
      shards,
    };
    return stack.use(new BenchChild("service/service-server", options, []));
  });
  await Promise.all(children.map((child) => child.next()));
  const endpoints = members.map(({ host, port }) => `${host}:${port}`).join(",");
  let call: (input: Input) => Promise<unknown>;
  if (style === "service") {
    type Counters = Service<Record<Load["method"], Method<object>>>;
    call = stack.use(await connect<Counters>("counters", endpoints, { timeoutMs: TIMEOUT_MS }))[
      method
    ];
  } else if (state === "none") {
    const client = stack.use(
      new RpcClient({ address: { host: "127.0.0.1", port: members[0]?.port ?? 0 } }),
    );
    await client.connect();
    call =
      style === "typed"
        ? createClient(COUNTERS, client, { timeoutMs: TIMEOUT_MS }).add
        : (input) => client.call(ADD, 0, TIMEOUT_MS, writeJson, input, readJson);
  } else {
    const client = stack.use(new RaftClient({ endpoints, timeoutMs: TIMEOUT_MS }));
    const [command, how] =
      method === "add" ? [ADD, { session: true }] : [GET, { idempotent: true }];
    const typed = createGroupClient(COUNTERS, client, { groupId: GROUP })[method];
    call =
      style === "typed"
        ? (input) => typed(input, how)
        : (input) => client.call(command, GROUP, writeJson, input, readJson, how);
  }
  let count = 0;
  const next = (): Promise<unknown> => call({ key: `key ${count++ % KEYS}`, amount: 1 });
  // These keys reach every shard, so none is still starting during the measurement.
  await Promise.all(Array.from({ length: 32 }, next));
  const usedSeconds = (): number =>
    processorSeconds([process.pid, ...children.map(({ pid }) => pid)]) ?? 0;
  let cpuSeconds = 0;
  const { operations, opsPerSec, errors } = await runClosedLoop(next, {
    ...timing({ seconds, warmUp }),
    inFlight,
    sampleEvery: 16,
    onMeasure: () => (cpuSeconds -= usedSeconds()),
    onEnd: () => (cpuSeconds += usedSeconds()),
  });
  if (errors > 0) {
    throw new Error(`${errors} calls failed`);
  }
  return { cpuUs: (cpuSeconds * 1e6) / operations, perSecond: opsPerSec };
}

/** The same statement in this process, with one synced transaction for each write. */
function plainWritesPerSecond({ seconds, warmUp = 0, directory }: ServiceBenchOptions): number {
  using scratch = createScratch(directory);
  using db = new DatabaseSync(join(scratch.path, "plain.db"));
  db.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; ${TABLE}`);
  const upsert = db.prepare(UPSERT);
  const writeFor = (ms: number): number => {
    let count = 0;
    for (const endMs = performance.now() + ms; performance.now() < endMs; count++) {
      upsert.get(`key ${count % KEYS}`, 1);
    }
    return count;
  };
  writeFor(warmUp * 1000);
  return writeFor(seconds * 1000) / seconds;
}

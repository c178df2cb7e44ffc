import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, type Method, type Service } from "@dt/service";
import { BenchChild } from "../harness/bench-child.ts";
import { processorSeconds } from "../harness/process-usage.ts";
import { createScratch } from "../harness/scratch.ts";
import { median, rounded } from "../harness/statistics.ts";
import { Workload } from "../harness/workload.ts";
import { warmUpWith, type WarmUp } from "../harness/rounds.ts";

interface LiveBenchOptions extends WarmUp {
  readonly subscribers: number;
  readonly inputs: number;
  readonly connections: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly directory: string;
}

type Scores = Service<{
  advance: Method<undefined, number, "write">;
  score: Method<number, { round: number | null }, "read">;
}>;

const PAUSE_MS = 200;

export function liveReadsCommand(): Workload {
  return new Workload(
    "live-reads",
    "measure how fast a change reaches the subscribers of a service, and what idle ones cost",
  )
    .count("--subscribers <n>", "number of live reads", 10_000)
    .count("--inputs <n>", "number of different inputs", 100)
    .count("--connections <n>", "number of clients that share the live reads", 10)
    .count("--rounds <n>", "number of changes; each changes every result", 20)
    .duration("--seconds <s>", "duration of each idle measurement", 5)
    .dir()
    .warmUp()
    .output()
    .runs(runLiveBench);
}

/** A change counts from the start of its write until the last subscriber has it. The idle cores are 0 except on Linux. */
export async function runLiveBench(options: LiveBenchOptions): Promise<Record<string, object>> {
  const { subscribers, inputs, connections, rounds, seconds } = options;
  using scratch = createScratch(options.directory);
  await using stack = new AsyncDisposableStack();
  const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join();
  const nodes = [1, 2, 3].map((nodeId) =>
    stack.use(
      new BenchChild("service/live-server", { members, nodeId, directory: scratch.path }, []),
    ),
  );
  await Promise.all(nodes.map((node) => node.next()));
  const open = async () =>
    stack.use(await connect<Scores>("scores", members, { timeoutMs: 60_000 }));
  const writer = await open();
  const clients = await Promise.all(Array.from({ length: connections }, open));
  await writer.advance();
  const idleCores = async (): Promise<{ nodes: number; clients: number }> => {
    const used = (): number[] =>
      [nodes.map(({ pid }) => pid), [process.pid]].map((pids) => processorSeconds(pids) ?? 0);
    // The groups become quiescent first.
    await sleep(seconds * 1000);
    const before = used();
    await sleep(seconds * 1000);
    const [ofNodes = 0, ofClients = 0] = used().map((each, at) =>
      Number(((each - (before[at] ?? 0)) / seconds).toFixed(3)),
    );
    return { nodes: ofNodes, clients: ofClients };
  };
  const idleCoresWithout = await idleCores();
  const reads = Array.from({ length: subscribers }, (_, at) =>
    (clients[at % connections] ?? writer).score.watch(Math.floor(at / connections) % inputs),
  );
  const receive = (): Promise<unknown> => Promise.all(reads.map((each) => each.next()));
  await receive();
  await warmUpWith(options, 0, () => Promise.all([receive(), writer.advance()]));
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const received = receive();
    await sleep(PAUSE_MS);
    const startMs = performance.now();
    await Promise.all([writer.advance(), received]);
    times.push(performance.now() - startMs);
  }
  return {
    changeMs: { median: rounded(median(times)), max: rounded(Math.max(...times)) },
    idleCores: await idleCores(),
    idleCoresWithout,
  };
}

import type { Command } from "commander";
import { runClosedLoop, type LoopResult } from "../harness/closed-loop.ts";
import {
  common,
  duration,
  flags,
  positive,
  print,
  valueBytes,
  type Common,
} from "../harness/command-options.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { KvLoad } from "./kv-load.ts";
import { KvTarget } from "../kv-target.ts";
import { median } from "../harness/statistics.ts";
import { ProcessorShare } from "../harness/process-usage.ts";

interface MetricsFlags extends Common {
  readonly nodes: number;
  readonly keys: number;
  readonly valueSize: number;
  readonly rounds: number;
  readonly scrapeEvery: number;
}

interface Run extends LoopResult {
  /** Of the servers, for each operation; null when not known. */
  readonly cpuUsPerOp: number | null;
}

const WARM_UP_MS = 500;

/** What `http.listen` costs: the same writes on servers that measure themselves and are asked, and on others. */
export function metricsCommand(): Command {
  return common("metrics", "the same writes with and without probes and metrics, in turn", 2000)
    .option("--nodes <n>", "server processes on each side", positive, 1)
    .option("--keys <n>", "different keys", positive, 10_000)
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--rounds <n>", "runs of each, in turn; the medians count", positive, 5)
    .option("--scrape-every <s>", "how often metrics are read; 0 = never", duration, 1)
    .action(async (options: MetricsFlags) => {
      const { inFlight, seconds, nodes, keys, valueSize, rounds, scrapeEvery } = options;
      const open = (http: boolean): Promise<KvTarget> =>
        KvTarget.open({
          nodes,
          endpoints: "",
          directory: options.dir,
          nodeFlags: flags(options),
          http,
        });
      const measured = await open(true);
      const plain = await open(false).catch(async (error: unknown) => {
        await measured.close();
        throw error;
      });
      const asking =
        scrapeEvery === 0
          ? undefined
          : setInterval(() => void askAll(measured), scrapeEvery * 1000);
      try {
        const run = async ({ kv, pids }: KvTarget): Promise<Run> => {
          const load = new KvLoad(kv, keys, inFlight, valueSize, null);
          let servers: ProcessorShare | null = null;
          let cores: number | null = null;
          const result = await runClosedLoop(load.operation("put"), {
            inFlight,
            warmUpMs: WARM_UP_MS,
            measureMs: seconds * 1000,
            onMeasure: () => (servers = new ProcessorShare(pids)),
            onEnd: () => (cores = servers?.cores() ?? null),
          });
          const cpuUsPerOp = cores === null ? null : (cores * 1e6) / result.opsPerSec;
          return { ...result, cpuUsPerOp };
        };
        const runs: { readonly ours: Run; readonly theirs: Run }[] = [];
        for (let round = 0; round < rounds; round++) {
          const first = await run(round % 2 === 0 ? measured : plain);
          const second = await run(round % 2 === 0 ? plain : measured);
          runs.push(
            round % 2 === 0 ? { ours: first, theirs: second } : { ours: second, theirs: first },
          );
        }
        const ratio = median(runs.map(({ ours, theirs }) => ours.opsPerSec / theirs.opsPerSec));
        const cpuRatio = median(
          runs.map(({ ours, theirs }) => (ours.cpuUsPerOp ?? 0) / (theirs.cpuUsPerOp ?? 1)),
        );
        const middle = runs.map(({ ours }) => ours).toSorted((a, b) => a.opsPerSec - b.opsPerSec)[
          rounds >> 1
        ];
        const { opsPerSec = 0, p50Us = 0, p99Us = 0, p999Us = 0, maxUs = 0 } = middle ?? {};
        const report = {
          workload: "kv put with metrics",
          config: { nodes, inFlight, seconds, keys, valueSize, rounds, scrapeEvery },
          opsPerSec,
          p50Us,
          p99Us,
          p999Us,
          maxUs,
          errors: runs.reduce((sum, { ours, theirs }) => sum + ours.errors + theirs.errors, 0),
          environment: describeEnvironment("fsync"),
          extra: { plainRatio: rounded(ratio), cpuRatio: rounded(cpuRatio) },
        };
        print(report, options.output);
      } finally {
        clearInterval(asking);
        await measured.close();
        await plain.close();
      }
    });
}

function rounded(ratio: number): number {
  return Math.round(ratio * 1000) / 1000;
}

async function askAll({ cluster }: KvTarget): Promise<void> {
  for (const { host, httpPort } of cluster?.nodes ?? []) {
    const answer = await fetch(`http://${host}:${httpPort}/metrics`).catch(() => null); // It may end.
    await answer?.text().catch(() => "");
  }
}

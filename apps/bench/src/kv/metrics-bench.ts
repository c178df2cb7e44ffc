import type { Command } from "commander";
import { runClosedLoop, type LoopResult } from "../harness/closed-loop.ts";
import {
  common,
  duration,
  positive,
  print,
  valueBytes,
  optionsOf,
  type Common,
} from "../harness/command-options.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { KvLoad } from "./kv-load.ts";
import { KvTarget } from "../kv-target.ts";
import { median, medianRun, sum, rounded } from "../harness/statistics.ts";
import { ProcessorShare } from "../harness/process-usage.ts";
import { runRounds } from "../harness/rounds.ts";
import { figuresOf } from "../harness/report.ts";

interface MetricsFlags extends Common {
  readonly nodes: number;
  readonly keys: number;
  readonly valueSize: number;
  readonly rounds: number;
  readonly scrapeEvery: number;
}

interface Run extends LoopResult {
  /** Server CPU time per operation, or null if unknown. */
  readonly cpuUsPerOp: number | null;
}

const WARM_UP_MS = 500;

/** Measures the cost of `http.listen` by running the same writes with and without metrics collection and scraping. */
export function metricsCommand(): Command {
  return common(
    "metrics",
    "compare writes with and without probes and metrics, in alternating rounds",
    2000,
  )
    .option("--nodes <n>", "number of server processes per side", positive, 1)
    .option("--keys <n>", "number of distinct keys", positive, 10_000)
    .option("--value-size <bytes>", "value size in bytes", valueBytes, 256)
    .option("--rounds <n>", "number of alternating rounds; medians are reported", positive, 5)
    .option("--scrape-every <s>", "interval between metrics scrapes; 0 disables them", duration, 1)
    .action(async (options: MetricsFlags) => {
      const { inFlight, seconds, nodes, keys, valueSize, rounds, scrapeEvery } = options;
      const open = (http: boolean): Promise<KvTarget> =>
        KvTarget.open({ ...optionsOf(options), endpoints: "", http });
      await using measured = await open(true);
      await using plain = await open(false);
      const scraping =
        scrapeEvery === 0
          ? undefined
          : setInterval(() => void scrapeAll(measured), scrapeEvery * 1000);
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
        const [ours = [], theirs = []] = await runRounds(
          rounds,
          [measured, plain],
          run,
          "alternating",
        );
        const ratioOf = (ratio: (a: Run, b: Run) => number): number =>
          rounded(median(ours.map((each, i) => ratio(each, theirs[i] as Run))), 3);
        const report = {
          workload: "kv put with metrics",
          config: { nodes, inFlight, seconds, keys, valueSize, rounds, scrapeEvery },
          ...figuresOf(medianRun(ours)),
          errors: sum([...ours, ...theirs], ({ errors }) => errors),
          environment: describeEnvironment("fsync"),
          extra: {
            plainRatio: ratioOf((a, b) => a.opsPerSec / b.opsPerSec),
            cpuRatio: ratioOf((a, b) => (a.cpuUsPerOp ?? 0) / (b.cpuUsPerOp ?? 1)),
          },
        };
        print(report, options.output);
      } finally {
        clearInterval(scraping);
      }
    });
}

async function scrapeAll({ cluster }: KvTarget): Promise<void> {
  for (const { host, httpPort } of cluster?.nodes ?? []) {
    const response = await fetch(`http://${host}:${httpPort}/metrics`).catch(() => null); // The server may be stopping.
    await response?.text().catch(() => "");
  }
}

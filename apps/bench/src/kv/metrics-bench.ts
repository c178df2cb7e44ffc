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
        KvTarget.open({ ...optionsOf(options), endpoints: "", http });
      await using measured = await open(true);
      await using plain = await open(false);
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
        clearInterval(asking);
      }
    });
}

async function askAll({ cluster }: KvTarget): Promise<void> {
  for (const { host, httpPort } of cluster?.nodes ?? []) {
    const answer = await fetch(`http://${host}:${httpPort}/metrics`).catch(() => null); // It may end.
    await answer?.text().catch(() => "");
  }
}

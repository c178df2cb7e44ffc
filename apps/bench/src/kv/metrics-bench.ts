import { runClosedLoop, type LoopResult } from "../harness/closed-loop.ts";
import { common, type Workload } from "../harness/workload.ts";
import { describeEnvironment } from "../harness/environment.ts";
import type { LoadOptions } from "../loads/load.ts";
import { KvLoad } from "./kv-load.ts";
import { KvTarget } from "../kv-target.ts";
import { median, medianRun, sum, rounded } from "../harness/statistics.ts";
import { ProcessorShare } from "../harness/process-usage.ts";
import { runRounds, warmUpMs } from "../harness/rounds.ts";
import { figuresOf } from "../harness/report.ts";

interface MetricsOptions extends LoadOptions {
  readonly keys: number;
  readonly rounds: number;
  readonly scrapeEvery: number;
}

interface Run extends LoopResult {
  /** Server CPU time per operation, or null if unknown. */
  readonly cpuUsPerOp: number | null;
}

const WARM_UP_MS = 500;

/** Measures the cost of `http.listen` by running the same writes with and without metrics collection and scraping. */
export function metricsCommand(): Workload {
  return common(
    "metrics",
    "compare writes with and without probes and metrics, in alternating rounds",
    2000,
  )
    .count("--nodes <n>", "number of server processes per side", 1)
    .count("--keys <n>", "number of distinct keys", 10_000)
    .valueSize()
    .count("--rounds <n>", "number of alternating rounds; medians are reported", 5)
    .duration("--scrape-every <s>", "interval between metrics scrapes; 0 disables them", 1)
    .runs(async (options: MetricsOptions) => {
      const { inFlight, seconds, nodes, keys, valueSize, rounds, scrapeEvery } = options;
      const open = (http: boolean): Promise<KvTarget> => KvTarget.open({ ...options, http });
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
            warmUpMs: warmUpMs(options, WARM_UP_MS),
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
        return {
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

import { describeEnvironment, type Environment } from "../harness/environment.ts";
import { formatResult, type OutputFormat } from "../harness/report.ts";
import { runRounds, warmUpMs, type WarmUp } from "../harness/rounds.ts";
import { median, rounded } from "../harness/statistics.ts";
import { pause, poll } from "../harness/wait.ts";
import { Workload } from "../harness/workload.ts";
import { KvTarget } from "../kv-target.ts";
import { EtcdTarget } from "./etcd-target.ts";
import { requireInstalled } from "./peer-servers.ts";

const NODES = 3;
const INTERVAL_MS = 10;
const TIMEOUT_MS = 60_000;
const KEY = "bench/failover";
const VALUE = Buffer.alloc(256);

export interface FailoverOptions extends WarmUp {
  readonly rounds: number;
  readonly directory: string;
}

interface Gaps {
  readonly medianMs: number;
  readonly gapsMs: readonly number[];
}

interface FailoverComparison {
  readonly workload: string;
  readonly ours: Gaps;
  readonly peer: Gaps;
  /** dt's median divided by etcd's. Below 1, dt is faster. */
  readonly gapRatio: number;
  readonly environment: Environment;
}

export function compareFailoverCommand(): Workload {
  return new Workload(
    "failover",
    "compare the time without writes after kill -9 of the leader with etcd",
  )
    .count("--rounds <n>", "number of kills per side; the median is reported", 5)
    .warmUp()
    .dir()
    .output()
    .runs(compareFailover, format);
}

function format(result: FailoverComparison, output: OutputFormat): string {
  const { workload, ours, peer, gapRatio } = result;
  const text = ({ medianMs, gapsMs }: Gaps): string => `${medianMs} ms (${gapsMs.join(", ")})`;
  const table = { workload, dt: text(ours), etcd: text(peer), gapRatio };
  return formatResult(output === "json" ? result : table, output);
}

/** Each round starts a new cluster with default settings. */
export async function compareFailover(options: FailoverOptions): Promise<FailoverComparison> {
  requireInstalled("etcd");
  const { rounds, directory } = options;
  const beforeMs = warmUpMs(options, 2000);
  const measureOurs = async (): Promise<number> => {
    await using target = await KvTarget.open({ nodes: NODES, directory });
    return await measureGap(
      beforeMs,
      () => target.kv.put(KEY, VALUE),
      async () => (await target.cluster?.leader())?.pid,
      (pid) => process.kill(pid, "SIGKILL"),
    );
  };
  const measurePeer = async (): Promise<number> => {
    await using etcd = await EtcdTarget.open(NODES, directory);
    return await measureGap(
      beforeMs,
      () => etcd.put(KEY, VALUE),
      () => etcd.leaderPid(),
      (pid) => process.kill(pid, "SIGKILL"),
    );
  };
  const [ours = [], peer = []] = await runRounds(rounds, [measureOurs, measurePeer], (run) =>
    run(),
  );
  return {
    workload: "kv put, the leader killed",
    ours: { medianMs: median(ours), gapsMs: ours },
    peer: { medianMs: median(peer), gapsMs: peer },
    gapRatio: rounded(median(ours) / median(peer), 3),
    environment: describeEnvironment("fsync"),
  };
}

/**
 * Returns the time from the kill until a put that started after it is acknowledged. Puts start on a schedule, so that the
 * timeout of a lost one does not count.
 */
export async function measureGap<Leader>(
  beforeMs: number,
  put: () => Promise<unknown>,
  findLeader: () => Promise<Leader | undefined>,
  kill: (leader: Leader) => unknown,
): Promise<number> {
  let killedMs = Infinity;
  let gapMs: number | undefined;
  let cause: unknown;
  await put();
  using _ = setInterval(() => {
    const isAfter = performance.now() > killedMs;
    put().then(
      () => (gapMs ??= isAfter ? Math.round(performance.now() - killedMs) : undefined),
      (error: unknown) => (cause = error),
    );
  }, INTERVAL_MS);
  await pause(beforeMs);
  const leader = await poll<Leader>(
    TIMEOUT_MS,
    50,
    async () => (await findLeader()) ?? new Error("no leader"),
  );
  await kill(leader);
  killedMs = performance.now();
  return await poll<number>(
    TIMEOUT_MS,
    50,
    () => gapMs ?? new Error("no put succeeded after the kill", { cause }),
  );
}

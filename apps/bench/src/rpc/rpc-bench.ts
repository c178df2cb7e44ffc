import type { EchoResult } from "./echo/echo-client.ts";
import { ECHO_TIMEOUT_MS, runEcho, makeTlsPair, type EchoRunOptions } from "./echo/echo-run.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { runRounds } from "../harness/rounds.ts";
import { figuresOf, type Report, type Scalar } from "../harness/report.ts";
import { medianRun, sum, rounded } from "../harness/statistics.ts";

export interface RpcBenchOptions extends Omit<EchoRunOptions, "tls"> {
  /** Uses TLS, and also measures without it for comparison. */
  readonly tls: boolean;
  /** The number of alternating runs per variant. The run with the median throughput is reported. */
  readonly rounds: number;
}

/**
 * Benchmarks echo calls between two processes over one connection. The baseline is a raw socket that sends the same
 * bytes with one write per turn. With groups, it also measures a single group. With TLS, it also measures plain TCP.
 */
export async function runRpcBench({ tls, ...options }: RpcBenchOptions): Promise<Report> {
  const { size, inFlight, seconds, groups, rounds } = options;
  const pair = tls ? await makeTlsPair() : undefined;
  const sides = [
    () => runEcho("rpc", { ...options, tls: pair }),
    () => runEcho("raw", options),
    () => (groups > 0 ? runEcho("rpc", { ...options, groups: 1, tls: pair }) : null),
    () => (tls ? runEcho("rpc", options) : null),
  ];
  const results = await runRounds(rounds, sides, async (side) => side());
  const [runs = [], raw = [], oneGroup = [], plain = []] = results.map((side) =>
    side.filter((run) => run !== null),
  );
  const result = medianRun(runs);
  const { opsPerSec } = result;
  return {
    workload: "rpc echo",
    config: {
      size,
      inFlight,
      seconds,
      groups,
      tls,
      rounds,
      connections: 1,
      deadlineMs: ECHO_TIMEOUT_MS,
    },
    ...figuresOf(result),
    errors: sum(runs, (run) => run.errors),
    environment: describeEnvironment("none"),
    extra: {
      clientCores: result.clientCores,
      serverCores: result.serverCores,
      serverMiB: result.serverMiB,
      clientNsPerCall: result.clientNsPerCall,
      serverNsPerCall: result.serverNsPerCall,
      ...beside("rawSocket", opsPerSec, raw),
      ...(groups > 0 ? beside("oneGroup", opsPerSec, oneGroup) : {}),
      ...(tls ? beside("plain", opsPerSec, plain) : {}),
    },
  };
}

/** Returns the baseline's throughput and the measured throughput's share of it. */
function beside(
  name: string,
  opsPerSec: number,
  runs: readonly EchoResult[],
): Record<string, Scalar> {
  const other = medianRun(runs).opsPerSec;
  return {
    [`${name}OpsPerSec`]: other,
    [`${name}Share`]: rounded(opsPerSec / other),
  };
}

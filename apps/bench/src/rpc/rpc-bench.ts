import type { EchoResult } from "./echo/echo-client.ts";
import { ECHO_TIMEOUT_MS, runEcho, makeTlsPair, type EchoRunOptions } from "./echo/echo-run.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { runRounds } from "../harness/rounds.ts";
import { figuresOf, type Report, type Scalar } from "../harness/report.ts";
import { medianRun, sum, rounded } from "../harness/statistics.ts";

export interface RpcBenchOptions extends Omit<EchoRunOptions, "tls"> {
  /** Calls travel over TLS, and the same without it is measured beside them. */
  readonly tls: boolean;
  /** Runs of each kind, in turn; the one with the median throughput counts. */
  readonly rounds: number;
}

/**
 * Echo between two processes over one connection, and in the same run the ceiling: what bare sockets carry when the
 * same bytes of a turn leave in one write. With groups, also the same with one group only; with TLS, the same without.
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
      clientNsPerCall: result.clientNsPerCall,
      serverNsPerCall: result.serverNsPerCall,
      ...beside("rawSocket", opsPerSec, raw),
      ...(groups > 0 ? beside("oneGroup", opsPerSec, oneGroup) : {}),
      ...(tls ? beside("plain", opsPerSec, plain) : {}),
    },
  };
}

/** The throughput of the other runs, and our share of it. */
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

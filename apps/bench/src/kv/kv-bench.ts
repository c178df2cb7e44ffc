import { isDtError } from "@dt/kv";
import { measureDisk } from "@dt/raft-log-file/internal";
import type { ClusterNode } from "@dt/server";
import { runClosedLoop, type LoopResult } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { KvLoad, type KvOperation } from "./kv-load.ts";
import { KvTarget, type KvTargetOptions } from "../kv-target.ts";
import { compareLogs } from "./log-comparison.ts";
import { changeMembers, type MemberChangeOptions } from "./member-changes.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { WriteLedger } from "./write-ledger.ts";
import { timing } from "../harness/rounds.ts";
import { pause, poll } from "../harness/wait.ts";
import { figuresOf, type Report, type Scalar, type CheckedReport } from "../harness/report.ts";
import { rounded } from "../harness/statistics.ts";

export interface KvBenchOptions extends KvTargetOptions, MemberChangeOptions {
  readonly op: KvOperation;
  readonly valueSize: number;
  readonly inFlight: number;
  readonly seconds: number;
  /** Seconds of the same load before the measurement. Default: half of `seconds`, up to 2. */
  readonly warmUp?: number;
  readonly keys: number;
  /** Reads back and verifies every key at the end. */
  readonly verify: boolean;
  /** Seconds after which the leader's process is killed; 0 for never. */
  readonly killLeaderAfter: number;
}

/** How long the killed node stays down. */
const DOWNTIME_MS = 2000;
const CATCH_UP_MS = 60_000;
const MAX_SHOWN_PROBLEMS = 20;

/** Benchmarks a key-value group through the public client. */
export async function runKvBench(options: KvBenchOptions): Promise<CheckedReport> {
  const disk =
    options.op === "put" && options.inFlight === 1 && (options.endpoints ?? "") === ""
      ? await measureDisk(options.directory, 4096, 1000)
      : null;
  await using target = await KvTarget.open(options);
  return await measure(target, options, disk?.p50Us ?? null);
}

async function measure(
  target: KvTarget,
  options: KvBenchOptions,
  diskP50Us: number | null,
): Promise<CheckedReport> {
  const isChecked = options.verify || options.killLeaderAfter > 0;
  const ledger = isChecked ? new WriteLedger(options.keys) : null;
  const load = new KvLoad(target.kv, options.keys, options.inFlight, options.valueSize, ledger);
  if (options.op !== "put") {
    await load.fill();
  }
  let unknown = 0;
  let firstError = "";
  let share: MachineShare | null = null;
  let shares: Readonly<Record<string, Scalar>> = {};
  const killing = killLeaderLater(target, options);
  const changes: Record<string, Scalar> = {};
  const hasChanges = options.transfers > 0 || options.replaceMembers;
  const result = await runClosedLoop(load.operation(options.op), {
    inFlight: options.inFlight,
    warmUpMs: timing(options).warmUpMs,
    measureMs: options.seconds * 1000,
    onError: (error) => {
      firstError ||= error instanceof Error ? error.message : "not an error object";
      if (isDtError(error) && error.mayHaveExecuted) {
        unknown++;
      }
    },
    meanwhile: async () => {
      if (hasChanges) {
        Object.assign(changes, await changeMembers(target, options));
      }
    },
    onMeasure: () => {
      share = new MachineShare(target.pids);
    },
    onEnd: () => {
      shares = share?.toExtra() ?? {};
    },
  });
  const killed = await killing;
  const problems: string[] = [];
  let committedIndex = 0;
  const extra: Record<string, Scalar> = { ...shares, ...changes, unknownOutcomes: unknown };
  if (hasChanges) {
    extra["longestGapMs"] = result.longestGapMs;
    if (result.errors > 0) {
      problems.push(`${result.errors} calls failed during membership changes: ${firstError}`);
    }
  }
  if (firstError !== "") {
    extra["firstError"] = firstError;
  }
  if (diskP50Us !== null) {
    extra["diskP50Us"] = Math.round(diskP50Us);
    extra["putToDiskRatio"] = rounded(result.p50Us / diskP50Us);
  }
  if (killed !== null) {
    extra["killedNode"] = killed.nodeId;
    extra["longestGapMs"] = result.longestGapMs;
    committedIndex = await target.settle(CATCH_UP_MS);
  }
  if (ledger !== null) {
    const lost = await load.verify(ledger);
    problems.push(...lost.slice(0, MAX_SHOWN_PROBLEMS));
    extra["acknowledgedWrites"] = ledger.acknowledgedCount;
    extra["lostWrites"] = lost.length;
  }
  if (killed !== null) {
    await target.cluster?.close();
    const comparison = await compareLogs(target.dataDirectories, committedIndex);
    extra["equalLogEntries"] = comparison.equalEntries;
    problems.push(...comparison.problems);
  }
  return { report: toReport(options, result, extra), problems };
}

function toReport(
  options: KvBenchOptions,
  result: LoopResult,
  extra: Readonly<Record<string, Scalar>>,
): Report {
  const { op, valueSize, inFlight, seconds, keys, nodes, endpoints = "" } = options;
  return {
    workload: `kv ${op}`,
    config: {
      valueSize,
      inFlight,
      seconds,
      keys,
      ...(endpoints === "" ? { nodes } : { endpoints }),
      ...(options.joinPuts === false ? { joinPuts: false } : {}),
      ...(options.settings?.raft?.["leaseReads"] === true ? { leaseReads: true } : {}),
    },
    ...figuresOf(result),
    environment: describeEnvironment("fsync"),
    extra,
  };
}

/** Kills the leader's process under load and restarts it. Resolves with null if no kill was requested. */
async function killLeaderLater(
  target: KvTarget,
  options: KvBenchOptions,
): Promise<ClusterNode | null> {
  const { cluster } = target;
  if (options.killLeaderAfter === 0 || cluster === null) {
    return null;
  }
  await pause(timing(options).warmUpMs + options.killLeaderAfter * 1000);
  const leader = await poll<ClusterNode>(
    Infinity,
    50,
    async () => (await cluster.leader()) ?? new Error("no leader"),
  );
  await leader.kill("SIGKILL");
  await pause(DOWNTIME_MS);
  await leader.start();
  return leader;
}

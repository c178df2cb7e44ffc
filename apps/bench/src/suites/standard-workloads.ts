import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { LARGE_HEAP, LARGE_NEW_SPACE } from "@dt/server/prepare";
import { EXIT_MISSING, printProgress } from "../harness/workload.ts";
import type { Figures } from "../harness/report.ts";
import type { Timed } from "../harness/rounds.ts";

const runFile = promisify(execFile);

const LEASE_READS = "--lease-reads";
/** A build without this flag always sends each put as a separate request. */
const NO_JOIN_PUTS = "--no-join-puts";

/** The standard workloads, each with its name and its arguments to `dt bench`. */
const STANDARD_WORKLOADS: readonly (readonly [string, string])[] = [
  ["rpc-1000", "rpc --in-flight 1000"],
  ["rpc-1", "rpc --in-flight 1"],
  ["log-2000", "log --in-flight 2000"],
  ["log-1", "log --in-flight 1"],
  ["raft-core", "raft"],
  ["kv-put-1-node", "kv --op put --value-size 256 --in-flight 2000 --nodes 1"],
  ["kv-put-3-nodes", "kv --op put --value-size 256 --in-flight 2000 --nodes 3"],
  [
    "kv-put-1-node-unjoined",
    `kv --op put --value-size 256 --in-flight 2000 --nodes 1 ${NO_JOIN_PUTS}`,
  ],
  [
    "kv-put-3-nodes-unjoined",
    `kv --op put --value-size 256 --in-flight 2000 --nodes 3 ${NO_JOIN_PUTS}`,
  ],
  ["kv-get-1-node", "kv --op get --value-size 256 --in-flight 2000 --nodes 1"],
  ["kv-put-depth-1", "kv --op put --value-size 256 --in-flight 1 --nodes 1"],
  ["kv-put-depth-1-3-nodes", "kv --op put --value-size 256 --in-flight 1 --nodes 3"],
  ["kv-get-3-nodes", "kv --op get --value-size 256 --in-flight 2000 --nodes 3"],
  [
    "kv-get-3-nodes-lease",
    `kv --op get --value-size 256 --in-flight 2000 --nodes 3 ${LEASE_READS}`,
  ],
  ["kv-get-depth-1", "kv --op get --value-size 256 --in-flight 1 --nodes 3"],
  ["kv-get-depth-1-lease", `kv --op get --value-size 256 --in-flight 1 --nodes 3 ${LEASE_READS}`],
  ["mq-produce-1-replica", "mq --op produce --replicas 1"],
  ["mq-produce-3-replicas", "mq --op produce --replicas 3"],
  ["watch", "watch"],
  ["load-connections", "load connections --nodes 1"],
  ["load-groups", "load groups"],
  ["load-tail", "load tail"],
  ["load-rounds", "load rounds"],
  ["load-footprint", "load footprint --value-size 1024"],
  ...[1, 100, 1000].map((n) => [`load-kafka-${n}`, `load kafka --partitions ${n}`] as const),
  ...["put", "get", "update"].map((op) => [`load-etcd-${op}`, `load etcd --op ${op}`] as const),
  ["load-etcd-list", "load etcd --op list --in-flight 20"],
];

export interface Measured extends Figures {
  readonly clientCores?: number | null;
  readonly serverCores?: number | null;
  readonly serverMiB?: number | null;
  readonly diskMiB?: number;
  readonly environment: { readonly fsync: string };
}

/** Adds the durations to the arguments of a workload. */
export function withTiming(args: string, { seconds, warmUp }: Timed): string {
  return `${args} --seconds ${seconds}${warmUp === undefined ? "" : ` --warm-up ${warmUp}`}`;
}

/** Runs `dt bench` in a separate process. `program` is the dt.mjs of a build. */
export async function measure(program: string, args: string): Promise<Measured> {
  // Fix the size of V8's new space. Otherwise the client is slower in half of all starts.
  const flags = [LARGE_NEW_SPACE, ...(args.startsWith("log ") ? LARGE_HEAP : [])];
  const node = [...flags, program, "bench", ...args.split(" "), "-o", "json"];
  const { stdout } = await runFile(process.execPath, node, { maxBuffer: 1 << 24 });
  return JSON.parse(stdout) as Measured;
}

/** Calls `run` for each workload whose name contains `only`. Skips and names those that need a missing program. */
export async function forEachWorkload(
  only: string,
  run: (name: string, args: string) => Promise<void>,
): Promise<void> {
  for (const [name, args] of STANDARD_WORKLOADS.filter(([each]) => each.includes(only))) {
    try {
      await run(name, args);
    } catch (error) {
      const { code, stderr = "" } = error as { code?: unknown; stderr?: string };
      if (code !== EXIT_MISSING) {
        throw error;
      }
      printProgress(`${name}: skipped: ${stderr.trim()}`);
    }
  }
}

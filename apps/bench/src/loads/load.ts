import { join } from "node:path";
import { freePorts } from "@dt/raft/testing";
import { runClosedLoop, type Operation } from "../harness/closed-loop.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { figuresOf, type Figures, type Scalar } from "../harness/report.ts";
import { timing } from "../harness/rounds.ts";
import { KvTarget } from "../kv-target.ts";
import { buildOther } from "../suites/other-build.ts";

export interface LoadOptions {
  readonly nodes: number;
  readonly inFlight: number;
  readonly seconds: number;
  readonly valueSize: number;
  /** The commit whose servers get the load. Default: this build. */
  readonly servers?: string;
  readonly directory: string;
  readonly nodeFlags: readonly string[];
}

export interface LoadResult extends Figures {
  readonly extra: Readonly<Record<string, Scalar>>;
}

/** Starts the servers, with a Kafka or etcd port on each if `protocol` names one. */
export async function startServers(
  options: LoadOptions,
  protocol?: "kafka" | "etcd",
): Promise<KvTarget> {
  const other = options.servers === undefined ? null : await buildOther(options.servers);
  const [port] = await freePorts(options.nodes);
  return KvTarget.open({
    ...options,
    cluster: {
      ...(protocol === undefined ? {} : { [protocol]: port }),
      ...(other === null
        ? {}
        : { program: join(other.program, "../../../server/dist/src/main.js") }),
    },
  });
}

/** Runs a closed loop, and adds the CPU and memory usage of the servers. */
export async function measureLoad(
  pids: readonly number[],
  { inFlight, seconds }: Pick<LoadOptions, "inFlight" | "seconds">,
  operation: Operation,
): Promise<LoadResult> {
  let share = new MachineShare(pids);
  let extra: LoadResult["extra"] = {};
  const result = await runClosedLoop(operation, {
    inFlight,
    ...timing(seconds),
    onMeasure: () => void (share = new MachineShare(pids)),
    onEnd: () => void (extra = share.toExtra()),
  });
  return { ...figuresOf(result), extra };
}

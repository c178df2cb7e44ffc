import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { freePorts } from "@dt/raft/testing/internal";
import type { ClusterOptions } from "@dt/server";
import type * as Prepare from "@dt/server/prepare";
import { runClosedLoop, type Operation } from "../harness/closed-loop.ts";
import { MachineShare } from "../harness/process-usage.ts";
import { figuresOf, type Figures, type Scalar } from "../harness/report.ts";
import { timing, type Timed, type CommonOptions } from "../harness/rounds.ts";
import { KvTarget } from "../kv-target.ts";
import { buildOther } from "../suites/other-build.ts";

export interface LoadOptions extends CommonOptions {
  readonly nodes: number;
  readonly valueSize: number;
  /** The commit whose servers get the load. Default: this build. */
  readonly servers?: string;
}

export interface LoadResult extends Figures {
  readonly extra: Readonly<Record<string, Scalar>>;
}

/** Starts the servers, with a Kafka or etcd port on each if `protocol` names one. */
export async function startServers(
  options: LoadOptions,
  protocol?: "kafka" | "etcd",
): Promise<KvTarget> {
  const other = options.servers === undefined ? {} : await serversOf(options.servers, options);
  const [port] = await freePorts(options.nodes);
  return KvTarget.open({
    ...options,
    cluster: {
      ...(protocol === undefined ? {} : { [protocol]: port }),
      ...other,
    },
  });
}

/** Another commit's servers run with its own Node flags, because the heap size affects both speed and memory. */
export async function serversOf(
  commit: string,
  options: Pick<LoadOptions, "nodeFlags">,
): Promise<Partial<ClusterOptions>> {
  const modules = join((await buildOther(commit)).program, "../../../server/dist/src");
  const prepare = pathToFileURL(join(modules, "prepare-process.js"));
  const flags = ((await import(prepare.href)) as typeof Prepare).serverNodeFlags();
  return { program: join(modules, "main.js"), nodeFlags: [...flags, ...options.nodeFlags] };
}

/** Runs a closed loop, and adds the CPU and memory usage of the servers. */
export async function measureLoad(
  pids: readonly number[],
  options: Timed & { readonly inFlight: number },
  operation: Operation,
): Promise<LoadResult> {
  let share = new MachineShare(pids);
  let extra: LoadResult["extra"] = {};
  const result = await runClosedLoop(operation, {
    inFlight: options.inFlight,
    ...timing(options),
    onMeasure: () => void (share = new MachineShare(pids)),
    onEnd: () => void (extra = share.toExtra()),
  });
  return { ...figuresOf(result), extra };
}

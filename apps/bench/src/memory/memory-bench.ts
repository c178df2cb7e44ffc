import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runClosedLoop } from "../harness/closed-loop.ts";
import { createScratch } from "../harness/scratch.ts";
import { pause, poll } from "../harness/wait.ts";
import { common, MissingError, type Workload } from "../harness/workload.ts";
import { KvTarget } from "../kv-target.ts";
import { KvLoad } from "../kv/kv-load.ts";
import type { LoadOptions } from "../loads/load.ts";
import type { ProcessMemory } from "./memory-probe.ts";
import { warmUpMs } from "../harness/rounds.ts";

export interface MemoryBenchOptions extends LoadOptions {
  readonly keys: number;
  /** The seconds without load before the first and the last sample. */
  readonly rest: number;
}

/** MiB by phase and owner. */
type MemoryReport = Record<string, Record<string, number>>;

/** Splits the resident memory of the first node by owner: when it is idle, has one caller, is loaded, and has rested. */
export async function runMemoryBench(options: MemoryBenchOptions): Promise<MemoryReport> {
  if (process.platform !== "linux") {
    throw new MissingError("this benchmark requires Linux");
  }
  const { keys, valueSize, seconds } = options;
  using scratch = createScratch(options.directory);
  const file = join(scratch.path, "samples");
  const probe = new URL(
    `memory-probe.js?${new URLSearchParams({ file }).toString()}`,
    import.meta.url,
  );
  const nodeFlags = [`--import=${probe.href}`, ...options.nodeFlags];
  await using target = await KvTarget.open({ ...options, nodeFlags, http: true });
  const write = async (inFlight: number): Promise<void> => {
    const put = new KvLoad(target.kv, keys, inFlight, valueSize).operation("put");
    await runClosedLoop(put, {
      inFlight,
      warmUpMs: warmUpMs(options, 0),
      measureMs: seconds * 1000,
    });
  };
  await pause(options.rest * 1000);
  const idle = await sample(target, file);
  await write(1);
  const oneCaller = await sample(target, file);
  await write(options.inFlight);
  const loaded = await sample(target, file);
  await target.kv.compact(await target.kv.put("last", ""));
  await pause(options.rest * 1000);
  return { idle, oneCaller, loaded, rested: await sample(target, file) };
}

async function sample({ cluster }: KvTarget, file: string): Promise<Record<string, number>> {
  const [{ pid, host, httpPort } = { pid: NaN, host: "", httpPort: 0 }] = cluster?.nodes ?? [];
  writeFileSync(file, "");
  process.kill(pid, "SIGWINCH");
  const { peak, resident, buffers, ...heap } = await poll<ProcessMemory>(30_000, 20, () => {
    const text = readFileSync(file, "utf8");
    return text.endsWith("\n")
      ? (JSON.parse(text) as ProcessMemory)
      : new Error("the server has not reported its memory");
  });
  const metrics = await (await fetch(`http://${host}:${httpPort}/metrics`)).text();
  const metric = (name: string): number =>
    Number(
      metrics
        .split("\n")
        .find((line) => line.startsWith(name))
        ?.split(" ")[1] ?? 0,
    );
  // Most of these are part of `buffers`, and the rest of `old`.
  const owners = {
    pools: metric("dt_buffer_pool_bytes"),
    logTails: metric("dt_log_tail_bytes"),
    trees: metric("dt_tree_memory_used_bytes"),
    history: metric("dt_kv_history_bytes"),
  };
  const allocator = Object.values(heap).reduce((rest, bytes) => rest - bytes, resident - buffers);
  const bytes = { ...heap, buffers, ...owners, allocator, resident, peak };
  return Object.fromEntries(
    Object.entries(bytes).map(([owner, count]) => [owner, Math.round(count / 2 ** 20)]),
  );
}

export function memoryCommand(): Workload {
  return common(
    "memory",
    "split a node's resident memory by owner, before, during and after a load",
    2000,
  )
    .count("--keys <n>", "number of keys", 100_000)
    .valueSize()
    .count("--nodes <n>", "number of server processes to start", 1)
    .duration("--rest <s>", "time without load before the first and the last sample", 120)
    .runs(runMemoryBench);
}

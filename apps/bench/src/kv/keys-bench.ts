import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { runClosedLoop, type LoopResult } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { KvTarget } from "../kv-target.ts";
import { largestMemory, processorSeconds, largestMiB } from "../harness/process-usage.ts";
import { common, type Workload } from "../harness/workload.ts";
import { timing, type WarmUp } from "../harness/rounds.ts";
import { figuresOf, type Report } from "../harness/report.ts";
import { rounded } from "../harness/statistics.ts";
import type { LoadOptions } from "../loads/load.ts";

interface KeysBenchOptions extends WarmUp, LoadOptions {
  readonly keys: number;
  /** Seconds of writing before the snapshot. */
  readonly seconds: number;
}

const BATCH_KEYS = 500;
const BATCHES_IN_FLIGHT = 8;
/** For operations whose duration grows with the number of keys. */
const TIMEOUT_MS = 600_000;

/** Fills a tree, measures writes without and during a snapshot, and restarts all nodes. */
async function runKeysBench(options: KeysBenchOptions): Promise<Report> {
  const { nodes, keys, valueSize, inFlight, seconds } = options;
  await using target = await KvTarget.open(options);
  const emptyBytes = largestMemory(target.pids);
  const startMs = performance.now();
  await fill(target.kv, options);
  const loadMs = performance.now() - startMs;
  // Sample now, because later writes add history and a snapshot retains overwritten records.
  const loadedBytes = largestMemory(target.pids);
  const calm = await write(target.kv, options);
  let snapshotMs = 0;
  const busy = await write(target.kv, { ...options, seconds: 0, warmUp: 0 }, async () => {
    const beganMs = performance.now();
    await Promise.all(
      target.raft
        .endpoints()
        .map((endpoint) => target.raft.takeSnapshot(endpoint, CONFIG_GROUP_ID, TIMEOUT_MS)),
    );
    snapshotMs = performance.now() - beganMs;
  });
  const serverMiB = largestMiB(target.pids);
  const restartMs = await restart(target);
  // The restarted processes have done nothing else.
  const restartCpuSeconds = processorSeconds(target.pids);

  return {
    workload: "kv keys",
    config: { nodes, keys, valueSize, inFlight, seconds },
    ...figuresOf(busy),
    errors: calm.errors + busy.errors,
    environment: describeEnvironment("fsync"),
    extra: {
      loadSeconds: Math.round(loadMs / 100) / 10,
      calmP99Us: calm.p99Us,
      snapshotMs: Math.round(snapshotMs),
      snapshotP99Ratio: rounded(busy.p99Us / calm.p99Us),
      restartMs: Math.round(restartMs),
      restartCpuSeconds,
      overheadBytes:
        emptyBytes === null || loadedBytes === null
          ? null
          : Math.round((loadedBytes - emptyBytes) / keys - valueSize - keyName(0).length),
      serverMiB,
    },
  };
}

async function fill(kv: KvClient, { keys, valueSize }: KeysBenchOptions): Promise<void> {
  const value = Buffer.alloc(valueSize, "v");
  let next = 0;
  const fillSome = async (): Promise<void> => {
    while (next < keys) {
      const first = next;
      next = Math.min(keys, first + BATCH_KEYS);
      const puts = Array.from({ length: next - first }, (_, i) => ({
        key: keyName(first + i),
        value,
      }));
      await kv.batchPut(puts);
    }
  };
  await Promise.all(Array.from({ length: BATCHES_IN_FLIGHT }, fillSome));
}

/** Writes to keys across the whole tree for `seconds`, and at least until `meanwhile` completes. */
function write(
  kv: KvClient,
  { keys, valueSize, inFlight, seconds, warmUp }: KeysBenchOptions,
  meanwhile: () => Promise<void> = () => Promise.resolve(),
): Promise<LoopResult> {
  const value = Buffer.alloc(valueSize, "w");
  let count = 0;
  return runClosedLoop(() => kv.put(keyName((count++ * STRIDE) % keys), value), {
    inFlight,
    ...timing({ seconds, warmUp }),
    meanwhile,
  });
}

/** Kills and restarts all nodes. Resolves with the milliseconds until a read succeeds. */
async function restart({ cluster, raft }: KvTarget): Promise<number> {
  const started = cluster?.nodes ?? [];
  await Promise.all(started.map((node) => node.kill()));
  const startMs = performance.now();
  await Promise.all(started.map((node) => node.start()));
  // Use a new client, because the existing one is backing off.
  await using client = new RaftClient({ endpoints: raft.endpoints(), timeoutMs: TIMEOUT_MS });
  await new KvClient(client, { groupId: CONFIG_GROUP_ID }).get(keyName(0));
  return performance.now() - startMs;
}

/** A prime, so that adjacent keys are not written consecutively. */
const STRIDE = 7919;

function keyName(i: number): string {
  return `services/dir-${i % 1000}/key-${String(i).padStart(8, "0")}`;
}

export function keysCommand(): Workload {
  return common(
    "keys",
    "benchmark a large tree: loading, writes during a snapshot, and a restart",
    100,
  )
    .count("--keys <n>", "number of keys in the tree", 1_000_000)
    .valueSize()
    .count("--nodes <n>", "number of server processes to start", 1)
    .runs(runKeysBench);
}

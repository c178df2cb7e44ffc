import { randomInt } from "node:crypto";
import { KvLoad } from "./kv-load.ts";
import { KvTarget, type KvTargetOptions } from "../kv-target.ts";
import { compareLogs, type LogComparison } from "./log-comparison.ts";
import type { NodeSettings } from "@dt/server";
import { WriteLedger } from "./write-ledger.ts";
import { pause } from "../harness/wait.ts";

export interface CrashOptions extends Pick<KvTargetOptions, "directory"> {
  readonly rounds: number;
  readonly nodes: number;
  readonly keys: number;
  readonly inFlight: number;
  readonly valueSize: number;
  /** Each round's kill happens at a random time between `minRunMs` and `maxRunMs` after the writes start. */
  readonly minRunMs: number;
  readonly maxRunMs: number;
  readonly onRound: (round: CrashRound) => void;
  /** Called with the final log comparison. */
  readonly onCompared: (comparison: LogComparison) => void;
}

/** Small limits, so that kills also hit snapshots, log compaction and segment removal. */
const SETTINGS: NodeSettings = {
  storage: { segmentBytes: 1 << 20 },
  snapshot: { everyBytes: 4 << 20, tailEntries: 2000 },
  limits: { maxEntryBytes: 256 << 10 },
};

interface CrashRound {
  readonly round: number;
  readonly ranMs: number;
  readonly acknowledged: number;
  /** From the start of the processes until reads were served. */
  readonly recoveredMs: number;
  readonly problems: readonly string[];
}

/** Kills all processes of a cluster during writes, restarts them and verifies the acknowledged writes. */
export async function runCrashBench(options: CrashOptions): Promise<readonly string[]> {
  const { directory, nodes, keys, inFlight, valueSize, rounds } = options;
  await using target = await KvTarget.open({ nodes, directory, settings: SETTINGS });
  const { cluster } = target;
  const problems: string[] = [];
  if (cluster === null) {
    throw new Error("the crash benchmark must start its own cluster");
  }
  const ledger = new WriteLedger(keys);
  const load = new KvLoad(target.kv, keys, inFlight, valueSize, ledger);
  for (let round = 1; round <= rounds; round++) {
    const ranMs = randomInt(options.minRunMs, options.maxRunMs);
    const before = ledger.acknowledgedCount;
    await writeUntilKilled(load, inFlight, ranMs, () =>
      Promise.all(cluster.nodes.map((node) => node.kill("SIGKILL"))),
    );
    const startMs = performance.now();
    await cluster.start();
    await cluster.waitUntilServing();
    const recoveredMs = Math.round(performance.now() - startMs);
    const found = await load.verify(ledger);
    problems.push(...found.map((problem) => `round ${round}: ${problem}`));
    options.onRound({
      round,
      ranMs,
      acknowledged: ledger.acknowledgedCount - before,
      recoveredMs,
      problems: found,
    });
  }
  const committedIndex = await target.settle(30_000);
  await cluster.close();
  const comparison = await compareLogs(target.dataDirectories, committedIndex);
  options.onCompared(comparison);
  problems.push(...comparison.problems);
  return problems;
}

/** Writes in every slot until the kill. */
async function writeUntilKilled(
  load: KvLoad,
  inFlight: number,
  runMs: number,
  kill: () => Promise<unknown>,
): Promise<void> {
  const put = load.operation("put");
  let isKilled = false;
  const slots = Array.from({ length: inFlight }, async (_, slot) => {
    while (!isKilled) {
      try {
        await put(slot);
      } catch (error) {
        if (!isKilled) {
          throw error;
        }
      }
    }
  });
  const writing = Promise.all(slots);
  // A failure before the kill surfaces below, not as an unhandled rejection.
  writing.catch(() => undefined);
  await pause(runMs);
  isKilled = true;
  await kill();
  await writing;
}

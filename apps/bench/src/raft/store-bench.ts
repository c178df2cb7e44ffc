import { isDeepStrictEqual } from "node:util";
import { freePorts } from "@dt/raft/testing/internal";
import { BenchChild } from "../harness/bench-child.ts";
import { Workload } from "../harness/workload.ts";
import { peakMiB } from "../harness/process-usage.ts";
import { createScratch } from "../harness/scratch.ts";
import { median, rounded } from "../harness/statistics.ts";
import { poll } from "../harness/wait.ts";
import type { StoreServerOptions } from "./store-server.ts";

interface StoreBenchOptions {
  readonly mib: number;
  readonly rounds: number;
  readonly directory: string;
}

interface StoreReport {
  readonly stateMiB: number;
  readonly fillSeconds: number;
  /** From starting the process after `kill -9` until it has applied a new write. */
  readonly restartMs: number;
  readonly catchUpSeconds: number;
  /** A small state still fits in the log's last segment. */
  readonly catchUpFrom: "snapshot" | "log";
  /** Peak resident memory from the start of the process to the end of the catch-up. Null except on Linux. */
  readonly leaderPeakMiB: number | null;
  readonly newMemberPeakMiB: number | null;
}

const MIB = 2 ** 20;
const CATCH_UP_MS = 3_600_000;

export function storeCommand(): Workload {
  return new Workload(
    "store",
    "fill a group whose state is in SQLite, then measure a restart and a new member's catch-up",
  )
    .count("--mib <n>", "state size in MiB; needs five times as much disk space", 1024)
    .count("--rounds <n>", "number of restarts; the median is reported", 5)
    .dir()
    .output()
    .runs(runStoreBench);
}

/** Rejects if the two members end with different rows. */
export async function runStoreBench({
  mib,
  rounds,
  directory,
}: StoreBenchOptions): Promise<StoreReport> {
  using scratch = createScratch(directory);
  await using children = new AsyncDisposableStack();
  const members = (await freePorts(2)).map((port, i) => ({
    nodeId: i + 1,
    host: "127.0.0.1",
    port,
  }));
  const start = async (nodeId: number): Promise<BenchChild> => {
    const options: StoreServerOptions = {
      nodeId,
      members,
      directory: scratch.path,
      bytes: mib * MIB,
    };
    const child = children.use(new BenchChild("raft/store-server", options, []));
    await child.next();
    return child;
  };
  let leader = await start(1);
  const fillMs = await timed(() => leader.ask("fill"));
  const restart = async (): Promise<void> => {
    leader = await start(1);
  };
  const restartsMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await leader.stop(); // The child kills itself.
    restartsMs.push(await timed(restart));
  }
  const member = await start(2);
  const reach = (index: number, meanwhile: string): Promise<null> =>
    poll(CATCH_UP_MS, 10, async () => {
      await leader.ask(meanwhile);
      return (await member.ask<number>("applied")) >= index
        ? null
        : new Error("the new member did not catch up");
    });
  const catchUpMs = await timed(async () => {
    await leader.ask("add");
    await reach(await leader.ask("applied"), "write");
    await reach(await leader.ask("applied"), "applied");
  });
  const peaks = { leaderPeakMiB: peakMiB([leader.pid]), newMemberPeakMiB: peakMiB([member.pid]) };
  const [ours, theirs] = await Promise.all([
    leader.ask<{ bytes: number }>("digest"),
    member.ask("digest"),
  ]);
  if (!isDeepStrictEqual(ours, theirs)) {
    throw new Error("the new member's rows differ from the leader's");
  }
  return {
    stateMiB: rounded(ours.bytes / MIB),
    fillSeconds: rounded(fillMs / 1000),
    restartMs: Math.round(median(restartsMs)),
    catchUpSeconds: rounded(catchUpMs / 1000),
    catchUpFrom: (await member.ask<number>("restores")) > 0 ? "snapshot" : "log",
    ...peaks,
  };
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

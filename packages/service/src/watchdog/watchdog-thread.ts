// The thread that watchdog.ts starts. It acts for a main thread that a method blocks.
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { PeerReports } from "./peer-reports.ts";
import { NO_KEY, REPORT_MS, Slot, type SlowCall, type WatchedReplica } from "./protocol.ts";

const TICK_MS = 50;
/** A longer tick means that the whole process was paused, which is not the method's fault. */
const MAX_TICK_MS = 400;
const LOG_MS = 2000;

const shared = workerData as Int32Array;
const replicas = new Map<number, WatchedReplica>();
parentPort?.on("message", ([id, replica]: [number, WatchedReplica?]) =>
  replica === undefined ? replicas.delete(id) : replicas.set(id, replica),
);
parentPort?.postMessage("ready", []);

for (;;) {
  const run = Atomics.load(shared, Slot.run);
  await sleep(TICK_MS);
  const replica = replicas.get(Atomics.load(shared, Slot.replica));
  const method = replica?.methods[Atomics.load(shared, Slot.method)];
  const key = Atomics.load(shared, Slot.key);
  if (run !== 0 && isRunning(run) && replica !== undefined && method !== undefined) {
    await follow(run, replica, method, key);
  }
}

function isRunning(run: number): boolean {
  return Atomics.load(shared, Slot.run) === run;
}

/** Resolves when the run has ended. */
async function follow(
  run: number,
  replica: WatchedReplica,
  method: string,
  key: number,
): Promise<void> {
  let [ms, reportMs, logMs] = [TICK_MS, REPORT_MS, LOG_MS];
  const suspect = replica.isolatingId !== undefined && { method, nodeId: replica.isolatingId };
  let peers: PeerReports | undefined;
  const log = (message: string, more?: object): void =>
    print(message, { service: replica.service, groupId: replica.groupId, method, ms, ...more });
  const report = async (state: SlowCall["state"]): Promise<string[]> => {
    try {
      return await (peers ??= new PeerReports(replica)).send({ key, ms, state, ...suspect });
    } catch (error) {
      return [String(error)];
    }
  };
  let unreported: string[] = [];
  while (isRunning(run)) {
    Atomics.store(shared, Slot.seenMs, ms);
    Atomics.store(shared, Slot.seenRun, run);
    if (key !== NO_KEY && ms >= replica.maxBlockMs) {
      // The members must know the call before its client learns of the crash.
      unreported = await report("killed");
      log("a method has exceeded maxBlockMs; ending the process", { unreported });
      process.kill(process.pid, "SIGKILL");
    }
    if (key !== NO_KEY && ms >= reportMs) {
      reportMs = ms + REPORT_MS;
      void report("running").then((failures) => (unreported = failures));
    }
    if (ms >= logMs) {
      logMs *= 4;
      log("a method is still blocking the process", { unreported });
    }
    const startMs = performance.now();
    await sleep(TICK_MS);
    ms += Math.min(Math.round(performance.now() - startMs), MAX_TICK_MS);
  }
  if (peers !== undefined) {
    void report("returned");
  }
}

/** The logger and `process.stderr` need the main thread. */
function print(message: string, facts: object): void {
  try {
    writeSync(2, `dt: ${message} ${JSON.stringify(facts)}\n`);
  } catch {
    // Standard error is closed or full, and this thread has no other log.
  }
}

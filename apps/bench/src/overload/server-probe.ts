// Preloaded into each server process of `dt bench overload`.
import { appendFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

const INTERVAL_MS = 5;
const MIN_STALL_MS = 10;

const parameters = new URL(import.meta.url).searchParams;
const stallFile = parameters.get("stallFile") ?? "";

// The server derives its memory limits from this value, as it does in a container.
process.constrainedMemory = () => Number(parameters.get("memoryBytes"));

if (isMainThread) {
  // CPU time, unlike elapsed time, does not depend on the other processes of the machine.
  let previousMs = threadCpuMs();
  setInterval(() => {
    const nowMs = threadCpuMs();
    if (nowMs - previousMs >= MIN_STALL_MS) {
      // A file keeps the measurements of a process that is killed.
      appendFileSync(stallFile, `${Math.round(nowMs - previousMs)}\n`);
    }
    previousMs = nowMs;
  }, INTERVAL_MS).unref();
}

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

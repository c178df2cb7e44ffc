import { readFileSync } from "node:fs";

const TICK_MS = 10;

/** Returns the CPU time of this process. On Linux, that includes the child processes that have exited. */
export function cpuMs(): number {
  if (process.platform !== "linux") {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  }
  const stat = readFileSync("/proc/self/stat", "utf8");
  // The fields utime, stime, cutime and cstime. The name before them may contain spaces.
  const ticks = stat.slice(stat.lastIndexOf(")")).split(" ").slice(12, 16);
  return ticks.reduce((sum, each) => sum + Number(each) * TICK_MS, 0);
}

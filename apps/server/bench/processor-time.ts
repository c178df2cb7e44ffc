import { readFileSync } from "node:fs";

/** Milliseconds per clock tick in /proc. */
const TICK_MS = 10;

/** Returns a process's CPU time in milliseconds. Linux only. */
export function processorMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)?.split(" ") ?? [];
  return TICK_MS * (Number(fields[11]) + Number(fields[12]));
}

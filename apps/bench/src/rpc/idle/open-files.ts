import { readFileSync } from "node:fs";

/** File descriptors that a process needs besides the workload's sockets. */
const OTHER_FILES = 100;

/** Returns the open file limit, or null if it is unavailable. */
export function openFilesLimit(): number | null {
  try {
    const line = /^Max open files +(\d+)/mu.exec(readFileSync("/proc/self/limits", "utf8"));
    return line === null ? null : Number(line[1]);
  } catch {
    // Not Linux. The workload will report its own error if it hits a limit.
    return null;
  }
}

/** Returns an error message if one process cannot open this many connections, and null otherwise. */
export function openFilesProblem(connections: number, limit: number | null): string | null {
  const needed = connections + OTHER_FILES;
  return limit === null || needed <= limit
    ? null
    : `${connections} connections need ${needed} open files in each process, but the limit is ${limit}: ` +
        `raise it with "ulimit -n ${needed}" or use --connections ${limit - OTHER_FILES}`;
}

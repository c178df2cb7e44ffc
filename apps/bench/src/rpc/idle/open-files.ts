/** File descriptors that a process needs besides the workload's sockets. */
const OTHER_FILES = 100;

/** Returns an error message if one process cannot open this many connections, and null otherwise. */
export function openFilesProblem(connections: number, limit: number): string | null {
  const needed = connections + OTHER_FILES;
  return needed <= limit
    ? null
    : `${connections} connections need ${needed} open files in each process, but the limit is ${limit}: ` +
        `raise it with "ulimit -n ${needed}" or use --connections ${limit - OTHER_FILES}`;
}

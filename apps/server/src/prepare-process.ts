import { missingNodeFlags, SERVER_ENVIRONMENT } from "./process/node-flags.ts";

export { serverNodeFlags } from "./process/node-flags.ts";
export { programFile } from "./program-file.ts";

/**
 * Call this first in a server process, before the rest of its code loads. It stops SIGHUP from terminating the process.
 * Where the system supports it, it re-executes the process with `serverNodeFlags`, under the same process id.
 */
export function prepareServerProcess(): void {
  // The files that SIGHUP reloads have not been read yet. `ReloadSignal` handles it later.
  process.on("SIGHUP", () => undefined);
  for (const [name, value] of Object.entries(SERVER_ENVIRONMENT)) {
    process.env[name] ??= value;
  }
  continueWith(missingNodeFlags());
}

/**
 * For a process with thousands of calls in flight, such as a benchmark client. Without this flag V8
 * may or may not grow the new space, which changes the cost of a call by a third.
 */
export const LARGE_NEW_SPACE = "--min-semi-space-size=16";

/** For a benchmark of the log alone. Otherwise full collections make its rate depend on the size of the CLI's code. */
export const LARGE_HEAP: readonly string[] = [
  "--initial-heap-size=1024",
  "--max-semi-space-size=16",
];

/** Re-executes the process with these Node flags, unless it has them or the system does not support that. */
export function continueWith(wanted: readonly string[]): void {
  const flags = wanted.filter((flag) => !process.execArgv.includes(flag));
  // The IPC channel to a launcher would be lost, and a launcher passes the flags itself.
  if (flags.length === 0 || process.connected || process.execve === undefined) {
    return;
  }
  const { execPath, execArgv, argv, env } = process;
  const [, program = "", ...rest] = argv;
  process.execve(execPath, [execPath, ...execArgv, ...flags, program, ...rest], env);
}

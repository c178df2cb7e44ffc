import { missingNodeFlags } from "./process/node-flags.ts";

export { serverNodeFlags } from "./process/node-flags.ts";

/**
 * The first thing that a server process does, before it loads the rest of its code: from here on no SIGHUP ends it, and
 * where the system can do that, it becomes a process with the flags of `serverNodeFlags`, under the same id.
 */
export function prepareServerProcess(): void {
  // The files that the signal asks for have not been read yet; `ReloadSignal` listens later.
  process.on("SIGHUP", () => undefined);
  continueWith(missingNodeFlags());
}

/**
 * For a process that will soon have thousands of calls in flight, such as the client of a bench. V8 may leave it with a small
 * new space, or give it a larger one, and a call then costs a third more or less.
 */
export const LARGE_NEW_SPACE = "--min-semi-space-size=16";

/** Where the system can do that, begins anew with these flags of Node, unless it has them. */
export function continueWith(wanted: readonly string[]): void {
  const flags = wanted.filter((flag) => !process.execArgv.includes(flag));
  // A channel to a launcher would be lost, and a launcher gives the flags itself.
  if (flags.length === 0 || process.connected || process.execve === undefined) {
    return;
  }
  const { execPath, execArgv, argv, env } = process;
  const [, program = "", ...rest] = argv;
  process.execve(execPath, [execPath, ...execArgv, ...flags, program, ...rest], env);
}

import { spawn, type ChildProcess } from "node:child_process";

// The search runs twice, because a process has no readable environment during an exec.
const SCRIPT = `
if read -r id; then
  read -r line
  kill -s KILL -- "$id"
  exit
fi
for pause in 0 1; do
  sleep "$pause"
  for id in $(grep -lsF "$1" /proc/[0-9]*/environ | cut -d/ -f3); do
    kill -s KILL -- "-$id" "$id"
  done
done`;

/**
 * Starts a process that kills a command when its stdin closes, which happens if this process is killed.
 *
 * Start it before the command, and then write a line with the command's process id or negated group id to its stdin.
 * If stdin closes before that, it kills the processes that have the environment variable `mark`.
 */
export function startWatchdog(mark: string): ChildProcess {
  const watchdog = spawn("/bin/sh", ["-c", SCRIPT, "dt-watchdog", mark], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  // An image without a shell has no watchdog.
  watchdog.on("error", () => undefined);
  watchdog.stdin?.on("error", () => undefined);
  return watchdog;
}

import type { ChildProcess } from "node:child_process";

/** Services give these their own meaning, such as reopening a log. */
const RELAYED = ["SIGUSR1", "SIGUSR2"] as const;

const children = new Set<ChildProcess>();

function relay(signal: NodeJS.Signals): void {
  children.forEach((child) => child.kill(signal));
}

/**
 * Forwards SIGUSR1 and SIGUSR2 to a child until it exits. From the first call on, dt ignores them while it has no child.
 * Otherwise SIGUSR1 would start Node's debugger, and SIGUSR2 would end dt.
 */
export function relaySignals(child?: ChildProcess): void {
  for (const signal of RELAYED) {
    if (!process.listeners(signal).includes(relay)) {
      process.on(signal, relay);
    }
  }
  if (child?.pid !== undefined) {
    children.add(child);
    child.once("exit", () => children.delete(child));
  }
}

import { totalmem } from "node:os";

const MIB = 1 << 20;
const HEAP = {
  name: "--initial-heap-size",
  minMiB: 16,
  maxMiB: 1024,
  shareOfMemory: 1 / 8,
} as const;
/** Young objects get twice this. Beside a large heap V8 would take twice as much again; beside a small one no more. */
const SEMI_SPACE = { flag: "--max-semi-space-size=16", fromHeapMiB: 256 } as const;

/**
 * Flags of Node for a server process. With a large heap from the start, garbage is collected less often while a server
 * warms up; the memory is taken only when it is used. Without SIGUSR1 no other program of this user can open Node's
 * debugger, which listens for every local user.
 */
export function serverNodeFlags(): string[] {
  const heapMiB = initialHeapMiB();
  const young = heapMiB >= SEMI_SPACE.fromHeapMiB ? [SEMI_SPACE.flag] : [];
  return [`${HEAP.name}=${heapMiB}`, ...young, "--disable-sigusr1"];
}

/** Those of `serverNodeFlags` that this process was not started with. */
export function missingNodeFlags(): string[] {
  const given = [...process.execArgv, process.env["NODE_OPTIONS"] ?? ""].join(" ");
  return serverNodeFlags().filter((flag) => !given.includes(flag.split("=", 1)[0] ?? flag));
}

function initialHeapMiB(): number {
  // What a container may use; 0 or more than there is when nothing limits it.
  const limit = process.constrainedMemory();
  const memory = limit > 0 ? Math.min(limit, totalmem()) : totalmem();
  const share = Math.floor((memory * HEAP.shareOfMemory) / MIB);
  return Math.min(Math.max(share, HEAP.minMiB), HEAP.maxMiB);
}

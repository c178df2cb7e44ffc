import { totalmem } from "node:os";

const MIB = 1 << 20;
const SMALL_NODE_BYTES = 2048 * MIB;
const HEAP = {
  name: "--initial-heap-size",
  minMiB: 16,
  maxMiB: 1024,
  shareOfMemory: 1 / 8,
} as const;
/** The young generation gets twice this size. V8 would double that for a large heap, but not for a small one. */
const SEMI_SPACE = { flag: "--max-semi-space-size=16", fromHeapMiB: 256 } as const;

/**
 * Returns the Node flags for a server process. A large initial heap reduces garbage collection
 * during warm-up, but V8 lets garbage fill it before the first full collection. SIGUSR1 is disabled because it would
 * let another process of this user open Node's debugger to every local user.
 */
export function serverNodeFlags(): string[] {
  const heapMiB = initialHeapMiB();
  const young = heapMiB >= SEMI_SPACE.fromHeapMiB ? [SEMI_SPACE.flag] : [];
  return [`${HEAP.name}=${heapMiB}`, ...young, "--disable-sigusr1"];
}

/** Returns the `serverNodeFlags` that this process was not started with. */
export function missingNodeFlags(): string[] {
  const given = [...process.execArgv, process.env["NODE_OPTIONS"] ?? ""].join(" ");
  return serverNodeFlags().filter((flag) => !given.includes(flag.split("=", 1)[0] ?? flag));
}

/**
 * Returns the environment variables for a server process with this much memory. By default, glibc keeps freed buffers of
 * up to 32 MiB for reuse, about 200 MiB after a burst of large requests. A small node needs that memory back. glibc also
 * gives each thread its own arena, which keeps what the thread has freed.
 */
export function serverEnvironment(memoryBytes: number = availableBytes()): Record<string, string> {
  const threshold = memoryBytes < SMALL_NODE_BYTES && { MALLOC_MMAP_THRESHOLD_: String(MIB / 2) };
  return { MALLOC_ARENA_MAX: "2", ...threshold };
}

function initialHeapMiB(): number {
  const share = Math.floor((availableBytes() * HEAP.shareOfMemory) / MIB);
  return Math.min(Math.max(share, HEAP.minMiB), HEAP.maxMiB);
}

function availableBytes(): number {
  // The container's memory limit. Without a limit, it is 0 or exceeds the total memory.
  const limit = process.constrainedMemory();
  return limit > 0 ? Math.min(limit, totalmem()) : totalmem();
}

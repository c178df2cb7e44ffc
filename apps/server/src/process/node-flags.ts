import { memoryLimitBytes, ownLimitBytes } from "@dt/rpc/memory-limit/internal";

const MIB = 1 << 20;
const SMALL_NODE_BYTES = 2048 * MIB;
/** V8's default on a large machine. */
const MAX_HEAP_MIB = 4096;

/**
 * Returns the Node flags for a server process. V8 lets garbage fill the initial heap before the first full collection, and
 * returns no memory before that. SIGUSR1 is disabled because it would let another process of this user open Node's debugger
 * to every local user.
 */
export function serverNodeFlags(): string[] {
  const memoryBytes = memoryLimitBytes();
  // The young generation gets twice this size. V8 would double that on a large node.
  const young = memoryBytes < SMALL_NODE_BYTES ? [] : ["--max-semi-space-size=16"];
  // V8 takes half of the limit that it knows, and a parent cgroup may allow less.
  const oldMiB = Math.min(Math.floor(memoryBytes / 2 / MIB), MAX_HEAP_MIB);
  const old = memoryBytes < ownLimitBytes() ? [`--max-old-space-size=${oldMiB}`] : [];
  return [initialHeapFlag(memoryBytes), ...young, ...old, "--disable-sigusr1"];
}

/** Returns the flag that sets the initial heap of a node with this much memory. */
export function initialHeapFlag(memoryBytes: number): string {
  const smallMiB = Math.min(Math.max(Math.floor(memoryBytes / 8 / MIB), 16), 64);
  // With 64 MiB, a node serves etcd ranges a sixth slower in its first seconds. With 128 MiB, it keeps the garbage of a burst.
  return `--initial-heap-size=${memoryBytes < SMALL_NODE_BYTES ? smallMiB : 96}`;
}

/** Returns the `serverNodeFlags` that this process was not started with. */
export function missingNodeFlags(): string[] {
  const given = [...process.execArgv, process.env["NODE_OPTIONS"] ?? ""]
    .join(" ")
    .replaceAll("_", "-");
  return serverNodeFlags().filter((flag) => !given.includes(flag.split("=", 1)[0] ?? flag));
}

/**
 * The environment variables for a server process. By default, glibc keeps freed buffers of up to 32 MiB for reuse, about
 * 200 MiB after a burst of large requests. It also gives each thread its own arena, which keeps what the thread has freed.
 */
export const SERVER_ENVIRONMENT: Readonly<Record<string, string>> = {
  MALLOC_ARENA_MAX: "2",
  MALLOC_MMAP_THRESHOLD_: String(MIB / 2),
  // Setting the other threshold would fix this one at 128 KiB, and the heap would shrink and grow with every request.
  MALLOC_TRIM_THRESHOLD_: String(8 * MIB),
};

/** The memory of a process after garbage collection. Requires --expose-gc. */
export interface MemorySample {
  /** Heap objects and buffers, in bytes. */
  readonly heapBytes: number;
  readonly rssBytes: number;
  /** The types of the resources that keep the process alive, such as sockets and timers. */
  readonly resources: readonly string[];
}

export async function sampleMemory(): Promise<MemorySample> {
  if (globalThis.gc === undefined) {
    throw new Error("start this process with --expose-gc");
  }
  // Each collection frees what a finalizer or a pending callback still held during the previous one.
  for (let round = 0; round < 3; round++) {
    globalThis.gc();
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
  const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
  return {
    heapBytes: heapUsed + arrayBuffers,
    rssBytes: rss,
    resources: process.getActiveResourcesInfo(),
  };
}

import { type CompareNatsOptions, measureOurs } from "./compare-nats.ts";
import { compareRounds, type Comparison, type Run } from "./comparison.ts";
import { PlainDisk } from "../log/plain-disk.ts";
import { createScratch } from "../harness/scratch.ts";
import { warmUpWith } from "../harness/rounds.ts";

/** The bytes written per sync. */
const PIECE_BYTES = 1 << 20;

export type CompareDiskOptions = Omit<CompareNatsOptions, "op" | "messages" | "cold">;

/**
 * Compares producing to `replicas` nodes with the same number of concurrent plain writers on the same disk. Each writes
 * 1 MiB at a time to new space and syncs it. The peer's result is one writer's bytes, counted as messages.
 */
export function compareWithDisk(options: CompareDiskOptions): Promise<Comparison> {
  const { replicas, messageSize, batch, inFlight, seconds, rounds } = options;
  return compareRounds({
    workload: "mq produce",
    config: {
      replicas,
      messageSize,
      batch,
      inFlight,
      seconds,
      rounds,
      peer: `plain writers of synced MiB: ${replicas}`,
    },
    ours: () => measureOurs({ ...options, op: "produce", messages: 0, cold: false }),
    peer: async () => {
      await warmUpWith(options, 0, () =>
        writePlainly({ ...options, seconds: options.warmUp ?? 0 }),
      );
      return writePlainly(options);
    },
  });
}

async function writePlainly(options: CompareDiskOptions): Promise<Run> {
  const { directory, replicas, messageSize, seconds } = options;
  using scratch = createScratch(directory, "disk");
  const disks = Array.from(
    { length: replicas },
    (_, i) => new PlainDisk(scratch.path, `${i}`, "new"),
  );
  try {
    const writes = await Promise.all(disks.map((disk) => disk.run(seconds * 1000, PIECE_BYTES)));
    const bytesPerSec = writes.reduce((sum, { bytes, seconds: took }) => sum + bytes / took, 0);

    const opsPerSec = Math.round(bytesPerSec / replicas / messageSize);
    return { opsPerSec, ...(disks[0] as PlainDisk).latencies.percentiles(), errors: 0 };
  } finally {
    disks.forEach((disk) => disk.close());
  }
}

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type CompareNatsOptions, measureOurs } from "./compare-nats.ts";
import { type Comparison, compareRounds, type Side } from "./comparison.ts";
import { PlainDisk } from "../log/plain-disk.ts";

/** What a writer syncs at a time. */
const PIECE_BYTES = 1 << 20;

export type CompareDiskOptions = Omit<CompareNatsOptions, "op" | "messages" | "cold">;

/**
 * Messages that are synced on `replicas` nodes, in turn with as many plain writers on the same disk, all at once: pieces of 1 MiB into
 * new space, each synced before the next. The peer is one of them, with its bytes counted as messages.
 */
export async function compareWithDisk(options: CompareDiskOptions): Promise<Comparison> {
  const { replicas, messageSize, batch, inFlight, seconds, rounds } = options;
  const ours: Side[] = [];
  const peer: Side[] = [];
  const othersCores: number[] = [];
  const produced = { ...options, op: "produce", messages: 0, cold: false } as const;
  for (let round = 0; round < rounds; round++) {
    ours.push(await measureOurs(produced, (share) => void othersCores.push(share.othersCores())));
    peer.push(await writePlainly(options));
  }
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
    fsync: "fsync",
    ours,
    peer,
    othersCores,
  });
}

async function writePlainly(options: CompareDiskOptions): Promise<Side> {
  const { directory, replicas, messageSize, seconds } = options;
  const scratch = mkdtempSync(join(directory, "dt-disk-"));
  const disks = Array.from({ length: replicas }, (_, i) => new PlainDisk(scratch, `${i}`, "new"));
  try {
    const writes = await Promise.all(disks.map((disk) => disk.run(seconds * 1000, PIECE_BYTES)));
    const bytesPerSec = writes.reduce((sum, { bytes, seconds: took }) => sum + bytes / took, 0);
    const { p50Us, p99Us, p999Us, maxUs } = (disks[0] as PlainDisk).latencies.percentiles();
    const opsPerSec = Math.round(bytesPerSec / replicas / messageSize);
    return { opsPerSec, p50Us, p99Us, p999Us, maxUs, errors: 0 };
  } finally {
    disks.forEach((disk) => disk.close());
    rmSync(scratch, { recursive: true, force: true });
  }
}

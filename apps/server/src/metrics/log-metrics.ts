import type { DiskSpace } from "@dt/cluster/internal";
import type { DataDirectory } from "@dt/raft-log-file";
import { counter, gauge, histogram, type Family } from "./family.ts";
import type { NodeMeter } from "./node-meter.ts";

/** What the logs of all groups do to the disk, and what is left of it. */
export async function logMetrics(
  { sharedSyncs }: Pick<DataDirectory, "sharedSyncs">,
  { flushes, flushedBytes }: NodeMeter,
  disk: DiskSpace,
): Promise<Family[]> {
  const space = await disk.read();
  return [
    histogram(
      "dt_log_flush_seconds",
      "Time until a flush of a log is on the disk: one write and one sync.",
      flushes,
    ),
    counter("dt_log_flushed_bytes_total", "Bytes of the entries in them.", flushedBytes),
    counter(
      "dt_log_shared_syncs_total",
      "Syncs that flushes of several groups shared.",
      sharedSyncs.syncs,
    ),
    counter(
      "dt_log_shared_flushes_total",
      "Flushes that were made durable by them.",
      sharedSyncs.flushes,
    ),
    gauge(
      "dt_disk_free_bytes",
      "Space that this process may still use where the data directory is.",
      space === null ? [] : [{ labels: {}, value: space.freeBytes }],
    ),
    gauge(
      "dt_disk_size_bytes",
      "Size of that file system.",
      space === null ? [] : [{ labels: {}, value: space.sizeBytes }],
    ),
  ];
}

import { statfs } from "node:fs/promises";
import type { KafkaHost } from "../../kafka-host.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { eachPartition, groupOf, reserve, type Caller, type TopicPart } from "../handler.ts";

/** The estimated heap of one partition in the response. */
const PARTITION_BYTES = 200;

/** Reports the node's data directory with the size of each local replica. */
export async function describeLogDirs(
  host: KafkaHost,
  { topics }: { readonly topics: readonly TopicPart<number>[] | null },
  { peer, memory }: Caller,
): Promise<object> {
  const { dataDir: logDir } = host;
  if (!host.access.allows(peer, "admin", "")) {
    // Before version 3, clients read an empty response as this error.
    return { errorCode: ErrorCode.clusterDenied };
  }
  if (logDir === undefined) {
    return { errorCode: ErrorCode.unsupportedVersion };
  }
  const wanted =
    topics ??
    host.topics.all().map(({ name, groupIds }) => ({ name, partitions: [...groupIds.keys()] }));
  await reserve(
    memory,
    PARTITION_BYTES * wanted.reduce((sum, { partitions }) => sum + partitions.length, 0),
  );
  const sized = await eachPartition(wanted, (name, index) => ({
    index,
    size: host.partitions.retainedBytes(groupOf(host, name, index) ?? 0),
  }));
  const local = sized
    .map(({ name, partitions }) => ({
      name,
      partitions: partitions.filter(({ size }) => size !== null),
    }))
    .filter(({ partitions }) => partitions.length > 0);
  const space = await statfs(logDir).then(
    ({ bsize, blocks, bavail }) => ({ totalBytes: bsize * blocks, usableBytes: bsize * bavail }),
    () => ({ errorCode: ErrorCode.storageError, totalBytes: -1, usableBytes: -1 }),
  );
  return { results: [{ logDir, topics: local, ...space }] };
}

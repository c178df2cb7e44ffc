import { BatchField, readInt64 } from "../batch/layout.ts";
import { visitRecords } from "./unpack.ts";

/**
 * Resolves with the timestamp of the message at `offset` in the first batch of a fetch response, compressed or not. For a
 * batch that cannot be read, resolves with its base timestamp.
 */
export async function findMessageTime(batches: Buffer, offset: number): Promise<number> {
  const batch = batches.subarray(
    0,
    BatchField.leaderEpoch + batches.readInt32BE(BatchField.length),
  );
  const wanted = offset - readInt64(batch, BatchField.baseOffset);
  let deltaMs = 0;
  await visitRecords(batch, ({ timestampDelta }, at) => {
    deltaMs = at === wanted ? timestampDelta : 0;
    return at === wanted;
  });
  return readInt64(batch, BatchField.baseTimestamp) + deltaMs;
}

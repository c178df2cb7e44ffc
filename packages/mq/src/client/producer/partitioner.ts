// Hot path: per message with a key. Bench: apps/bench mq. No closures, no promises.
import { writeUtf8 } from "@dt/codec/internal";
import type { BytesInput } from "../../batch/batch-writer.ts";

const SEED = 0x9747_b28c;
const MULTIPLIER = 0x5bd1_e995;
/** Maximum UTF-8 bytes per UTF-16 code unit. */
const CHAR_BYTES = 3;

const scratch = Buffer.alloc(3072);

/** Returns the partition for a key. The result matches the default partitioner of Kafka's clients. */
export function partitionOf(key: BytesInput, partitionCount: number): number {
  if (typeof key !== "string") {
    return (murmur2(key, key.length) & 0x7fff_ffff) % partitionCount;
  }
  const bytes = key.length * CHAR_BYTES > scratch.length ? Buffer.from(key) : scratch;
  const length = bytes === scratch ? writeUtf8(scratch, 0, key) : bytes.length;
  return (murmur2(bytes, length) & 0x7fff_ffff) % partitionCount;
}

/** MurmurHash2 of the first `length` bytes, as a signed 32-bit number. */
export function murmur2(bytes: Uint8Array, length: number): number {
  let hash = SEED ^ length;
  let at = 0;
  for (; at <= length - 4; at += 4) {
    const word =
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24);
    const mixed = Math.imul(word, MULTIPLIER);
    hash = Math.imul(hash, MULTIPLIER) ^ Math.imul(mixed ^ (mixed >>> 24), MULTIPLIER);
  }
  const left = length - at;
  if (left > 0) {
    hash ^= left > 2 ? (bytes[at + 2] as number) << 16 : 0;
    hash ^= left > 1 ? (bytes[at + 1] as number) << 8 : 0;
    hash = Math.imul(hash ^ (bytes[at] as number), MULTIPLIER);
  }
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER);
  return hash ^ (hash >>> 15);
}

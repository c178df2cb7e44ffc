import { ByteReader, type ByteWriter } from "@dt/codec";
import { MqError } from "../errors.ts";

/** The topic metadata that clients need. */
export interface TopicInfo {
  readonly name: string;
  /** The raft group of each partition, in partition order. */
  readonly groupIds: readonly number[];
  /** The largest batch that the partitions accept. */
  readonly maxBatchBytes: number;
}

/** `varint count`, then for each name `varint length · UTF-8`. An empty list requests all topics. */
export function encodeNames(writer: ByteWriter, names: readonly string[]): void {
  writer.varint(names.length);
  names.forEach((name) => writer.lenUtf8(name));
}

const MAX_NAMES = 100_000;

/** Returns each name once, or null for too many names. Throws a CodecError for a malformed request. */
export function readNames(body: Buffer, start: number, end: number): string[] | null {
  const input = new ByteReader().attach(body, start, end);
  const count = input.varint();
  if (count > MAX_NAMES) {
    return null;
  }
  const names = new Set<string>();
  for (let left = count; left > 0; left--) {
    names.add(input.utf8(input.varint()));
  }
  input.expectEnd();
  return [...names];
}

/**
 * For each existing topic `varint length · name · u32 largest batch · varint
 * partitions`, then for each partition `u32 group`
 */
export function encodeTopics(writer: ByteWriter, topics: readonly TopicInfo[]): void {
  for (const { name, groupIds, maxBatchBytes } of topics) {
    writer.lenUtf8(name);
    writer.u32(maxBatchBytes);
    writer.varint(groupIds.length);
    groupIds.forEach((id) => writer.u32(id));
  }
}

export function decodeTopics(body: Buffer, start: number, end: number): TopicInfo[] {
  const input = new ByteReader().attach(body, start, end);
  const topics: TopicInfo[] = [];
  try {
    while (input.remaining > 0) {
      const name = input.utf8(input.varint());
      const maxBatchBytes = input.u32();
      const groupIds = Array.from({ length: input.varint() }, () => input.u32());
      topics.push({ name, groupIds, maxBatchBytes });
    }
  } catch (cause) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" }, { cause });
  }
  return topics;
}

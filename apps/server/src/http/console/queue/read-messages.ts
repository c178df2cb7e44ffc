import type { MqClient, PartitionSummary, ReceivedMessage } from "@dt/mq";

const READ_MS = 5000;

/** The start position in a partition. */
type Start = { readonly offset: number } | { readonly timestampMs: number };

/** Reads up to `count` messages before the offset `end`, or fewer if the rest does not arrive in time. */
export async function readMessages(
  mq: MqClient,
  topic: string,
  partition: number,
  from: Start,
  end: number,
  count: number,
): Promise<ReceivedMessage[]> {
  if (("offset" in from ? from.offset : 0) >= end) {
    return [];
  }
  const consumer = mq.consumer(topic, { partitions: [partition], from });
  const timer = setTimeout(() => consumer.close(), READ_MS);
  const messages: ReceivedMessage[] = [];
  try {
    for await (const message of consumer) {
      if (message.offset < end) {
        messages.push(message);
      }
      if (messages.length === count || message.offset + 1 >= end) {
        break;
      }
    }
    return messages;
  } finally {
    clearTimeout(timer);
    consumer.close();
  }
}

/** Reads the last `count` messages. If compaction has left gaps in their offsets, a binary search finds the first one. */
export async function readLatest(
  mq: MqClient,
  topic: string,
  partition: number,
  { startOffset, nextOffset }: PartitionSummary,
  count: number,
): Promise<ReceivedMessage[]> {
  let [low, high] = [startOffset, Math.max(startOffset, nextOffset - count)];
  let latest: ReceivedMessage[] = [];
  const deadlineMs = performance.now() + READ_MS;
  for (let offset = high; low <= high; offset = Math.floor((low + high) / 2)) {
    const found = await readMessages(mq, topic, partition, { offset }, nextOffset, count + 1);
    if (found.length > count) {
      low = offset + 1;
    } else {
      high = offset - 1;
      latest = found.length > latest.length ? found : latest;
    }
    if (latest.length === count || performance.now() >= deadlineMs) {
      break;
    }
  }
  return latest;
}

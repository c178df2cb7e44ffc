import type { MqClient, ReceivedMessage } from "@dt/mq";

const READ_MS = 5000;

/** The start position in a partition. */
export type Start = { readonly offset: number } | { readonly timestampMs: number };

/** Reads `count` messages from a partition, or fewer if the rest does not arrive in time. */
export async function readMessages(
  mq: MqClient,
  topic: string,
  partition: number,
  from: Start,
  count: number,
): Promise<ReceivedMessage[]> {
  if (count <= 0) {
    return [];
  }
  const consumer = mq.consumer(topic, { partitions: [partition], from });
  const timer = setTimeout(() => consumer.close(), READ_MS);
  const messages: ReceivedMessage[] = [];
  try {
    for await (const message of consumer) {
      messages.push(message);
      if (messages.length === count) {
        break;
      }
    }
    return messages;
  } finally {
    clearTimeout(timer);
    consumer.close();
  }
}

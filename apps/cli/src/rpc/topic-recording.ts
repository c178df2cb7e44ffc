import { open } from "node:fs/promises";
import type { MqClient, ReceivedMessage } from "@dt/mq";
import { CliError } from "../cli-error.ts";
import { failOnOutage } from "../mq/report-retries.ts";

/** Copies the named or the newest recording from a topic to a file. Rejects with DT_CLI_FILE if there is none. */
export async function copyRecording(
  mq: MqClient,
  topic: string,
  name: string | undefined,
  file: string,
): Promise<void> {
  const wanted = name ?? (await findNewest(mq, topic));
  const handle = await open(file, "wx", 0o600);
  let isFound = false;
  try {
    for await (const messages of messagesIn(mq, topic)) {
      const own = messages.filter(({ key }) => key?.toString() === wanted);
      isFound ||= own.length > 0;
      await handle.writeFile(Buffer.concat(own.map(({ value }) => value ?? Buffer.alloc(0))));
    }
  } finally {
    await handle.close();
  }
  if (!isFound) {
    const reason = wanted === null ? "no recording found" : `recording ${wanted} not found`;
    throw new CliError({ code: "DT_CLI_FILE", file: `topic ${topic}`, reason });
  }
}

/** Returns null for an empty topic. */
async function findNewest(mq: MqClient, topic: string): Promise<string | null> {
  const startedMs = new Map<string, number>();
  for await (const messages of messagesIn(mq, topic)) {
    for (const { key, timestampMs } of messages) {
      const name = key?.toString() ?? "";
      startedMs.set(name, Math.min(timestampMs, startedMs.get(name) ?? Infinity));
    }
  }
  const [newest] = [...startedMs].toSorted(([, a], [, b]) => b - a);
  return newest?.[0] ?? null;
}

/** Yields all current messages of the topic. Each batch comes from one partition. */
async function* messagesIn(
  mq: MqClient,
  topic: string,
): AsyncGenerator<readonly ReceivedMessage[]> {
  using consumer = mq.consumer(topic, { from: "earliest", onError: failOnOutage });
  await consumer.open();
  const ends = (await mq.describe(topic)).map(({ nextOffset }) => nextOffset);
  const isOver = (): boolean =>
    consumer.positions().every(({ partition, offset }) => offset >= (ends[partition] ?? 0));
  if (isOver()) {
    return;
  }
  for await (const messages of consumer.batches()) {
    yield messages;
    if (isOver()) {
      return;
    }
  }
}

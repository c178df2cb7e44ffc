import { asJob, type MqClient, type ReceivedMessage } from "@dt/mq";

/** The headers that workers add to a dead letter. */
const FROM = "dead-letter-from";
const ADDED = new Set([
  FROM,
  "dead-letter-id",
  "dead-letter-queue",
  "dead-letter-tries",
  "dead-letter-reason",
  "deliver-to",
  "message-id",
]);
const POSITION = /^(?<topic>.+)\/\d+\/\d+$/u;

/** Returns the source topic of a dead letter, or null for other messages. */
export function originOf({ headers }: Pick<ReceivedMessage, "headers">): string | null {
  return POSITION.exec(headers[FROM]?.toString() ?? "")?.groups?.["topic"] ?? null;
}

/**
 * Resends dead letters to their source topics, and resolves with their number. Work queues skip a
 * letter that is resent twice within an hour.
 */
export async function sendBack(
  mq: MqClient,
  topic: string,
  partition: number,
  letters: readonly ReceivedMessage[],
): Promise<number> {
  const producer = mq.producer();
  try {
    const sent = letters.flatMap((letter) => {
      const origin = originOf(letter);
      const id = `sent-back/${topic}/${partition}/${letter.offset}`;
      return origin === null ? [] : [producer.send(origin, asJob(asItWas(letter), { id }))];
    });
    return (await Promise.all(sent)).length;
  } finally {
    await producer.close();
  }
}

function asItWas({ key, value, headers }: ReceivedMessage): Parameters<typeof asJob>[0] {
  const own = Object.entries(headers).filter(([name]) => !ADDED.has(name));
  return { key, value, headers: Object.fromEntries(own) };
}

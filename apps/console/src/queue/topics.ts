import type { LagHistory, Message, Messages, Queue, TopicView } from "../api/responses.ts";
import { ask, urlFor } from "../api/client.ts";

/** Loads the topics and consumer groups whose names contain `find`, up to the given limits. */
export function loadQueue(find: string, topics: number, consumers: number): Promise<Queue> {
  const limits = `topics=${topics}&consumers=${consumers}`;
  return ask(`/console/queue/?find=${encodeURIComponent(find)}&${limits}`);
}

/** Loads a page of partitions. With null, loads the first page that has messages. */
export function loadTopic(topic: string, from: number | null): Promise<TopicView> {
  return ask(`${pathOf(topic)}${from === null ? "" : `&from=${from}`}`);
}

export function loadLag(topic: string): Promise<LagHistory> {
  return ask(`${pathOf(topic)}&lag`);
}

/** The start position. Null for the latest messages. */
export type Start =
  | { readonly offset: number }
  | { readonly time: number }
  | { readonly before: number }
  | null;

export function readMessages(topic: string, partition: number, start: Start): Promise<Messages> {
  const from = Object.entries(start ?? {}).map(([name, value]) => `&${name}=${value}`);
  return ask(`${pathOf(topic)}&partition=${partition}${from.join("")}`);
}

/** Reads one message with all its text. Undefined if it was deleted. */
export async function readWhole(
  topic: string,
  partition: number,
  offset: number,
): Promise<Message | undefined> {
  const { messages } = await ask<Messages>(
    `${pathOf(topic)}&partition=${partition}&offset=${offset}&whole`,
  );
  return messages.find((message) => message.offset === offset);
}

/** Resends dead letters to their source topic. Resolves with their number. */
export async function sendBack(
  topic: string,
  partition: number,
  offset: number,
  count: number,
): Promise<number> {
  const body = JSON.stringify({ action: "sendBack", partition, offset, count });
  const response = await ask<{ readonly sent: number }>(pathOf(topic), { method: "POST", body });
  return response.sent;
}

function pathOf(topic: string): string {
  return urlFor("/console/queue/", topic);
}

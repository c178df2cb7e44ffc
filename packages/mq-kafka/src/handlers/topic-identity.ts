import { hash } from "node:crypto";
import type { TopicInfo } from "@dt/mq";
import type { KafkaHost } from "../kafka-host.ts";
import { forEachPaced } from "./handler.ts";

/** The most partitions of one topic. */
export const MAX_PARTITIONS = 10_000;
export const NO_TOPIC_ID = "00000000000000000000000000000000";

/** Kafka's rule for topic names. */
export function isTopicName(name: string): boolean {
  return /^[A-Za-z0-9._-]{1,249}$/u.test(name) && name !== "." && name !== "..";
}

/** Derives the ID from the first partition's raft group, so all nodes agree and a recreated topic gets a new one. */
export function topicIdOf({ clusterId }: KafkaHost, topic: TopicInfo | null): string {
  // The fixed digit keeps a dash from the start of the base64 form, which tools would read as an option.
  return topic === null
    ? NO_TOPIC_ID
    : `4${hash("sha256", `${clusterId}/${topic.name}/${topic.groupIds[0]}`).slice(0, 31)}`;
}

/** Returns the topic names by ID. Empty if `wanted` contains no ID. */
export async function namesById(
  host: KafkaHost,
  wanted: readonly { readonly topicId?: string }[],
): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>();
  if (wanted.some(({ topicId = NO_TOPIC_ID }) => topicId !== NO_TOPIC_ID)) {
    await forEachPaced(host.topics.all(), (topic) => names.set(topicIdOf(host, topic), topic.name));
  }
  return names;
}

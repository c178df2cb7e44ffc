import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";

/** Whether the peer may create the topic, and change its configs and partitions. */
export function mayCreate({ access }: KafkaHost, peer: KafkaPeer, topic: string): boolean {
  return access.mayCreate?.(peer, topic) ?? access.allows(peer, "admin", topic);
}

/** The error message of TOPIC_AUTHORIZATION_FAILED, for the responses that have one. */
export function describeDenial({ identity }: KafkaPeer, permission: string, topic: string): string {
  return `${identity.kind}:${identity.name} lacks the ${permission} permission on the topic ${JSON.stringify(topic.slice(0, 249))}`;
}

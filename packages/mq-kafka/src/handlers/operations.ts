import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { mayCreate } from "./permissions.ts";

/** The bits of the authorized operations field in the Kafka protocol. */
const Operation = {
  read: 1 << 3,
  write: 1 << 4,
  create: 1 << 5,
  delete: 1 << 6,
  alter: 1 << 7,
  describe: 1 << 8,
  describeConfigs: 1 << 10,
  alterConfigs: 1 << 11,
} as const;

/** The value when the client did not request authorized operations. */
export const NOT_ASKED = -0x8000_0000;

export const GROUP_OPERATIONS: number = Operation.read | Operation.delete | Operation.describe;

export function topicOperations(host: KafkaHost, peer: KafkaPeer, topic: string): number {
  const { access } = host;
  const { read, write, create, alter, describe, describeConfigs, alterConfigs } = Operation;
  return (
    describe |
    (access.allows(peer, "read", topic) ? read | describeConfigs : 0) |
    (access.allows(peer, "write", topic) ? write : 0) |
    (mayCreate(host, peer, topic) ? create | alter | alterConfigs : 0) |
    (access.allows(peer, "admin", topic) ? Operation.delete : 0)
  );
}

export function clusterOperations({ access }: KafkaHost, peer: KafkaPeer): number {
  const { describe, create, alter } = Operation;
  return describe | (access.allows(peer, "admin", "") ? create | alter : 0);
}

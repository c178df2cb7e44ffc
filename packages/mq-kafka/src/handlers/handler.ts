import { decodeOffset, encodeFind, MqCommand, type SeekTarget } from "@dt/mq";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import type { KafkaLogin } from "./kafka-login.ts";

/** Where a request comes from. */
export interface Origin {
  readonly login: KafkaLogin;
  readonly clientHost: string;
  /** Resolves when everything that came before it on its connection is answered. */
  readonly turn: Promise<void>;
  /** Aborted when the connection has ended. */
  readonly closed: AbortSignal;
}

/** Who asks. */
export interface Caller extends Origin {
  readonly peer: KafkaPeer;
  readonly clientId: string;
  readonly version: number;
}

/** Answers one kind of request with the fields of its response, or with null for none at all. */
export type Handler = (
  host: KafkaHost,
  request: never,
  caller: Caller,
) => Promise<object | null> | object | null;

/** Partitions of a topic, as most requests name them. */
export interface TopicPart<P> {
  readonly name: string;
  readonly partitions: readonly P[];
}

/** The raft group of a partition; null where there is none. */
export function groupOf(host: KafkaHost, topic: string, index: number): number | null {
  return host.topics.find(topic)?.groupIds[index] ?? null;
}

/** Asks the leader of a partition for the offset at a place. */
export function findOffset(host: KafkaHost, groupId: number, target: SeekTarget): Promise<number> {
  const options = { idempotent: true };
  return host.channel.call(MqCommand.find, groupId, encodeFind, target, decodeOffset, options);
}

/** Answers for each partition by itself. */
export async function eachPartition<P, R>(
  topics: readonly TopicPart<P>[],
  answer: (topic: string, partition: P) => Promise<R>,
): Promise<{ name: string; partitions: R[] }[]> {
  return Promise.all(
    topics.map(async ({ name, partitions }) => ({
      name,
      partitions: await Promise.all(partitions.map((partition) => answer(name, partition))),
    })),
  );
}

import { decodeOffset, encodeFind, MqCommand, type SeekTarget } from "@dt/mq";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import type { KafkaLogin } from "./kafka-login.ts";

/** The source of a request. */
export interface Origin {
  readonly login: KafkaLogin;
  readonly clientHost: string;
  /** Resolves when all earlier requests on the connection have their responses. */
  readonly turn: Promise<void>;
  /** Aborted when the connection closes. */
  readonly closed: AbortSignal;
}

/** The sender of a request. */
export interface Caller extends Origin {
  readonly peer: KafkaPeer;
  readonly clientId: string;
  readonly version: number;
}

/** Handles one kind of request. Returns the response fields, or null to send no response. */
export type Handler = (
  host: KafkaHost,
  request: never,
  caller: Caller,
) => Promise<object | null> | object | null;

/** A topic with some of its partitions, as in most requests. */
export interface TopicPart<P> {
  readonly name: string;
  readonly partitions: readonly P[];
}

/** Returns the raft group of a partition, or null if it does not exist. */
export function groupOf(host: KafkaHost, topic: string, index: number): number | null {
  return host.topics.find(topic)?.groupIds[index] ?? null;
}

/** Asks the partition's leader for the offset of a seek target. */
export function findOffset(host: KafkaHost, groupId: number, target: SeekTarget): Promise<number> {
  const options = { idempotent: true };
  return host.channel.call(MqCommand.find, groupId, encodeFind, target, decodeOffset, options);
}

/** Handles each partition independently. */
export async function eachPartition<P, R>(
  topics: readonly TopicPart<P>[],
  handle: (topic: string, partition: P) => Promise<R>,
): Promise<{ name: string; partitions: R[] }[]> {
  return Promise.all(
    topics.map(async ({ name, partitions }) => ({
      name,
      partitions: await Promise.all(partitions.map((partition) => handle(name, partition))),
    })),
  );
}

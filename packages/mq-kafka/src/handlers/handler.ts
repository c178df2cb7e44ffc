import { randomInt } from "node:crypto";
import { MqCommand, type SeekTarget } from "@dt/mq";
import { pace, type Reservation } from "@dt/rpc/internal";
import { decodeOffset, encodeFind } from "@dt/mq/internal";
import type { Broker, KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { BUDGET_EXHAUSTED, ProtocolError } from "../protocol/protocol-error.ts";
import type { KafkaLogin } from "./kafka-login.ts";
import type { PartitionWriter } from "./partition-writer.ts";

/** The source of a request. */
export interface Origin {
  readonly login: KafkaLogin;
  readonly clientHost: string;
  /** Resolves when all earlier requests on the connection have their responses. */
  readonly turn: Promise<void>;
  /** Aborted when the connection closes. */
  readonly closed: AbortSignal;
  /** Holds the memory of the response until it is sent. */
  readonly memory: Reservation;
  /** The connection's writers that have batches in progress, by raft group. */
  readonly writers: Map<number, PartitionWriter>;
  /** What the connection knows about its client. */
  readonly client: {
    /** The name of the client library, or empty if it has sent none. */
    software: string;
    /** The lowest epoch and sequence number that has failed since the last success, by producer and partition. */
    readonly failedSequences: Map<string, number>;
  };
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

/** Returns the broker for a group's clients. Every node forwards requests, so any can stand in for the leader. */
export function brokerIdOf(host: KafkaHost, brokers: readonly Broker[], groupId: number): number {
  const wanted = host.leaderOf(groupId) || host.standInId;
  const found = brokers.find(({ nodeId }) => nodeId === wanted);
  return (found ?? relayOf(host, brokers, groupId))?.nodeId ?? host.nodeId;
}

/**
 * Returns another broker if this node may be unable to reach the group's leader. One broken link can cause that, and the other
 * brokers can then still forward requests. It picks a random broker, because more links may be broken.
 */
export function relayOf(
  host: KafkaHost,
  brokers: readonly Broker[],
  groupId: number,
): Broker | undefined {
  const leader = host.leaderOf(groupId);
  const { offline = [] } = host.replicasOf?.(groupId) ?? {};
  const isUnreachable = leader === 0 ? offline.length > 0 : offline.includes(leader);
  const others = isUnreachable ? brokers.filter(({ nodeId }) => nodeId !== host.nodeId) : [];
  return others.length === 0 ? undefined : others[randomInt(others.length)];
}

/** Whether a partition has no leader and too few replicas to elect one. */
export function isOffline(host: KafkaHost, groupId: number): boolean {
  const { all = [], offline = [] } = host.replicasOf?.(groupId) ?? {};
  const leader = host.leaderOf(groupId);
  return 2 * offline.length > all.length && (leader === 0 || offline.includes(leader));
}

/** How long a change waits for the cluster metadata, which covers an election. */
export const ADMIN_WAIT_MS = 10_000;

/** Brings this node's topics up to date. Resolves with false in an outage, when an unknown topic may still exist. */
export async function refreshTopics(host: KafkaHost, waitMs: number = 0): Promise<boolean> {
  return (await host.refreshTopics?.(waitMs)) ?? true;
}

/** Reserves memory for a response. Rejects with a ProtocolError if the budget stays exhausted. */
export async function reserve(memory: Reservation, bytes: number): Promise<void> {
  if (!(await memory.grow(bytes))) {
    throw new ProtocolError(BUDGET_EXHAUSTED);
  }
}

/** Asks the partition's leader for the offset of a seek target. */
export function findOffset(host: KafkaHost, groupId: number, target: SeekTarget): Promise<number> {
  const options = { idempotent: true };
  return host.channel.call(MqCommand.find, groupId, encodeFind, target, decodeOffset, options);
}

/** The default number of elements of one request that are handled concurrently. */
const WIDTH = 256;
/** The estimated time to handle one element, in microseconds. */
const ELEMENT_COST = 20;

/** Maps the items with at most `width` calls in flight, over as many turns as needed. The calls start in order. */
export async function mapPaced<T, R>(
  items: readonly T[],
  handle: (item: T) => Promise<R> | R,
  width: number = WIDTH,
): Promise<R[]> {
  if (items.length <= width) {
    return Promise.all(items.map((item) => handle(item)));
  }
  const results: R[] = [];
  let next = 0;
  let turn: Promise<void> | null = null;
  const work = async (): Promise<void> => {
    while (next < items.length) {
      if (turn !== null) {
        await turn;
        continue;
      }
      const at = next++;
      if (next % WIDTH === 0) {
        turn = pace(WIDTH * ELEMENT_COST)?.then(() => void (turn = null)) ?? null;
      }
      results[at] = await handle(items[at] as T);
    }
  };
  await Promise.all(Array.from({ length: width }, work));
  return results;
}

/** The number of cheap steps between two calls of `pace`, and the estimated time of each in microseconds. */
const SLICE_STEPS = 2000;
const STEP_COST = 2;

/** Calls `visit` for the items in order, over as many turns as needed. It is cheaper than `mapPaced`. */
export async function forEachPaced<T>(items: Iterable<T>, visit: (item: T) => void): Promise<void> {
  let count = 0;
  for (const item of items) {
    if (++count % SLICE_STEPS === 0) {
      await pace(SLICE_STEPS * STEP_COST);
    }
    visit(item);
  }
}

/** Handles each partition independently, as `mapPaced` does. */
export async function eachPartition<P, R>(
  topics: readonly TopicPart<P>[],
  handle: (topic: string, partition: P, at: number) => Promise<R> | R,
  width?: number,
): Promise<{ name: string; partitions: R[] }[]> {
  const all: { readonly name: string; readonly partition: P; readonly at: number }[] = [];
  const collect = ({ name, partitions }: TopicPart<P>): void =>
    partitions.forEach((partition, at) => all.push({ name, partition, at }));
  // The calls of a small request start in this turn, before those of the next request.
  if (topics.length < SLICE_STEPS) {
    topics.forEach(collect);
  } else {
    await forEachPaced(topics, collect);
  }
  const results = await mapPaced(
    all,
    ({ name, partition, at }) => handle(name, partition, at),
    width,
  );
  const handled: { name: string; partitions: R[] }[] = [];
  let end = 0;
  await forEachPaced(topics, ({ name, partitions: { length } }) => {
    end += length;
    handled.push({ name, partitions: results.slice(end - length, end) });
  });
  return handled;
}

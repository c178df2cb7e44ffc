import { MqCommand } from "@dt/mq";
import {
  partitionOf,
  decodeJson,
  encodeJson,
  topicsOfGroup,
  type ClassicRequest,
  type GroupDescription,
} from "@dt/mq/internal";
import type { Decode } from "@dt/rpc";
import type { Reservation } from "@dt/rpc/internal";
import type { KafkaHost, KafkaPeer } from "../../kafka-host.ts";
import { codeOf, ErrorCode, KafkaRejection, orFailure } from "../../protocol/error-code.ts";
import { brokerIdOf, mapPaced, type Caller } from "../handler.ts";
import { NO_TRANSACTIONS } from "../producers.ts";

/** The coordinator's limit for group IDs and member IDs. */
export const MAX_TEXT_LENGTH = 249;
/** A description may be large, so few of them are read concurrently. */
export const DESCRIBE_WIDTH = 8;
/** The estimated heap of a description for each byte of its JSON. */
const HEAP_PER_BYTE = 3;

function isGroupId(group: string): boolean {
  return group !== "" && group.length <= MAX_TEXT_LENGTH;
}

/** Returns a decoder that reserves memory for the descriptions first, or returns null if they do not fit. */
export function decodeWithin(memory: Reservation): Decode<readonly GroupDescription[] | null> {
  return (body, start, end) =>
    memory.tryKeep(HEAP_PER_BYTE * (end - start)) ? decodeJson(body, start, end) : null;
}

/** Returns the raft group that coordinates a consumer group, or null until the coordinators exist. */
function coordinatorOf(host: KafkaHost, group: string): number | null {
  const groupIds = host.topics.coordinators?.() ?? [];
  return groupIds.length === 0
    ? null
    : (groupIds[partitionOf(Buffer.from(group), groupIds.length)] ?? null);
}

export async function callCoordinator<T>(
  host: KafkaHost,
  group: string,
  command: number,
  request: object,
  timeoutMs = 10_000,
  decode: Decode<T> = decodeJson<T>,
  channel: KafkaHost["channel"] = host.channel,
): Promise<T> {
  if (!isGroupId(group)) {
    throw new KafkaRejection(ErrorCode.invalidGroupId);
  }
  if (coordinatorOf(host, group) === null) {
    await host.createCoordinators?.();
  }
  const coordinator = coordinatorOf(host, group);
  if (coordinator === null) {
    throw new KafkaRejection(ErrorCode.notCoordinator);
  }
  const options = { idempotent: true, timeoutMs };
  return channel.call(command, coordinator, encodeJson, request, decode, options);
}

/** Like `callCoordinator`, for a deletion that is attributed to `peer`. */
export function deleteFor<T>(
  host: KafkaHost,
  peer: KafkaPeer,
  group: string,
  command: number,
  request: object,
): Promise<T> {
  return callCoordinator<T>(
    host,
    group,
    command,
    request,
    undefined,
    undefined,
    host.channelFor?.(peer),
  );
}

export function callClassic<T>(
  host: KafkaHost,
  request: ClassicRequest,
  timeoutMs?: number,
): Promise<T> {
  return callCoordinator(host, request.group, MqCommand.classic, request, timeoutMs);
}

/** Transient errors become NOT_COORDINATOR, the only code that all clients retry in all group requests. */
export function codeOfGroup(error: unknown): ErrorCode {
  const code = codeOf(error, ErrorCode.notCoordinator);
  return code === ErrorCode.unknownTopicOrPartition ? ErrorCode.notCoordinator : code;
}

export function codeOfDeletion(error: unknown): ErrorCode {
  const isInUse = (error as { remoteCode?: string }).remoteCode === "DT_MQ_GROUP_IN_USE";
  return isInUse ? ErrorCode.groupInUse : codeOfGroup(error);
}

/**
 * Rejects unless the peer may read `topics` and all topics of the group. The check is done here
 * because calls to the coordinator use the node's identity.
 */
export async function checkUse(
  host: KafkaHost,
  peer: KafkaPeer,
  group: string,
  topics: readonly string[] = [],
): Promise<void> {
  if (host.access.hasRights) {
    const found = await describe(host, group);
    const read = found === null ? [] : topicsOfGroup(found, host.topics);
    if (!mayRead(host, peer, [...topics, ...read])) {
      throw new KafkaRejection(ErrorCode.topicDenied);
    }
  }
}

export function mayRead(
  { access }: KafkaHost,
  peer: KafkaPeer,
  topics: readonly string[],
): boolean {
  return topics.every((topic) => access.allows(peer, "read", topic));
}

interface CoordinatorRequest {
  readonly key?: string;
  readonly keyType?: number;
  readonly keys?: readonly string[];
}

const KeyType = { group: 0, transaction: 1 } as const;
const NO_NODE = { nodeId: -1, host: "", port: -1 } as const;

export async function findCoordinator(
  host: KafkaHost,
  { key = "", keyType = KeyType.group, keys = [] }: CoordinatorRequest,
  { version }: Caller,
): Promise<object> {
  const isFirst = keyType === KeyType.group && coordinatorOf(host, key) === null;
  const failure = isFirst ? await orFailure(async () => host.createCoordinators?.()) : {};
  const brokers = await host.brokers();
  const own = brokers.find(({ nodeId }) => nodeId === host.nodeId);
  const find = (group: string): object => {
    if (keyType === KeyType.transaction) {
      // Java's client shows this message. Clients of older versions hide it or retry, so InitProducerId rejects them.
      return version >= 3 ? { ...NO_NODE, ...NO_TRANSACTIONS } : { ...own };
    }
    if (keyType !== KeyType.group) {
      const errorMessage = `coordinator type ${keyType} is not supported`;
      return { ...NO_NODE, errorCode: ErrorCode.invalidRequest, errorMessage };
    }
    const coordinator = coordinatorOf(host, group);
    if (coordinator === null) {
      return { ...NO_NODE, ...failure, errorCode: ErrorCode.coordinatorNotAvailable };
    }
    const leader = brokerIdOf(host, brokers, coordinator);
    return { ...brokers.find(({ nodeId }) => nodeId === leader) };
  };
  return {
    ...find(key),
    coordinators: await mapPaced(keys, (each) => ({ key: each, ...find(each) })),
  };
}

/**
 * Returns null for an unknown group. Pass `memory` if the description is kept for the response, and `partitions` if only
 * their offsets are needed.
 */
export async function describe(
  host: KafkaHost,
  group: string,
  memory?: Reservation,
  partitions?: readonly string[],
): Promise<GroupDescription | null> {
  if (!isGroupId(group)) {
    return null;
  }
  const decode = memory === undefined ? undefined : decodeWithin(memory);
  const found = await callCoordinator(
    host,
    group,
    MqCommand.describeGroup,
    { group, partitions },
    undefined,
    decode,
  );
  return orRetry(found)[0] ?? null;
}

/** Makes the client retry if the descriptions did not fit in the memory budget. */
export function orRetry(found: readonly GroupDescription[] | null): readonly GroupDescription[] {
  if (found === null) {
    throw new KafkaRejection(ErrorCode.notCoordinator);
  }
  return found;
}

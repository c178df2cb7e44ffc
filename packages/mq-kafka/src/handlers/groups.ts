import {
  decodeJson,
  encodeJson,
  MqCommand,
  partitionName,
  partitionOf,
  readPartitionName,
  subscribedTopics,
  topicsOfGroup,
  type ClassicRequest,
  type CommitReply,
  type DeleteReply,
  type GroupDescription,
  type JoinResponse,
  type SeekTarget,
  type SyncResponse,
} from "@dt/mq";
import type { Decode } from "@dt/rpc";
import { pace, type Reservation } from "@dt/rpc/internal";
import { codeOf, ErrorCode, KafkaRejection } from "../protocol/error-code.ts";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import {
  eachPartition,
  findOffset,
  groupOf,
  mapPaced,
  type Caller,
  type TopicPart,
} from "./handler.ts";
import { GROUP_OPERATIONS, NOT_ASKED } from "./operations.ts";

/** The rebalance timeout for members that do not send one. */
const REBALANCE_MS = 60_000;
/** The coordinator's limit for the session and rebalance timeouts. */
const MAX_TIMEOUT_MS = 3_600_000;
/** The coordinator's limit for group IDs, member IDs and offset metadata. */
const MAX_TEXT_LENGTH = 249;
/** A member ID consists of the client ID, a hyphen and a UUID. */
const MAX_CLIENT_ID_LENGTH = MAX_TEXT_LENGTH - 37;
/** Larger subscriptions or assignments do not fit in an RPC frame once they are in base64. */
const MAX_PAYLOAD_BYTES = 12 << 20;
/** The most offsets in one call to the coordinator. */
const COMMIT_POSITIONS = 10_000;
/** A description may be large, so few of them are read concurrently. */
const DESCRIBE_WIDTH = 8;
/** The estimated heap of a description for each byte of its JSON. */
const HEAP_PER_BYTE = 3;

function isGroupId(group: string): boolean {
  return group !== "" && group.length <= MAX_TEXT_LENGTH;
}

/** Converts subscriptions or assignments to base64. Rejects if they are too large for the coordinator. */
async function toBase64(
  pairs: readonly (readonly [string, Buffer])[],
): Promise<(readonly [string, string])[]> {
  const bytes = pairs.reduce((sum, [, { length }]) => sum + length, 0);
  if (bytes > MAX_PAYLOAD_BYTES) {
    throw new KafkaRejection(ErrorCode.messageTooLarge);
  }
  await pace(bytes >> 8);
  return pairs.map(([name, payload]) => [name, payload.toString("base64")]);
}

/** Returns a decoder that reserves memory for the descriptions first, or returns null if they do not fit. */
function decodeWithin(memory: Reservation): Decode<readonly GroupDescription[] | null> {
  return (body, start, end) =>
    memory.tryKeep(HEAP_PER_BYTE * (end - start)) ? decodeJson(body, start, end) : null;
}

/** Returns the raft group that coordinates a consumer group, or null while no topic exists. */
function coordinatorOf(host: KafkaHost, group: string): number | null {
  const groupIds = host.topics.coordinators?.() ?? [];
  return groupIds.length === 0
    ? null
    : (groupIds[partitionOf(Buffer.from(group), groupIds.length)] ?? null);
}

function callCoordinator<T>(
  host: KafkaHost,
  group: string,
  command: number,
  request: object,
  timeoutMs = 10_000,
  decode: Decode<T> = decodeJson<T>,
): Promise<T> {
  if (!isGroupId(group)) {
    return Promise.reject(new KafkaRejection(ErrorCode.invalidGroupId));
  }
  const coordinator = coordinatorOf(host, group);
  if (coordinator === null) {
    return Promise.reject(new KafkaRejection(ErrorCode.coordinatorNotAvailable));
  }
  const options = { idempotent: true, timeoutMs };
  return host.channel.call(command, coordinator, encodeJson, request, decode, options);
}

function callClassic<T>(host: KafkaHost, request: ClassicRequest, timeoutMs?: number): Promise<T> {
  return callCoordinator(host, request.group, MqCommand.classic, request, timeoutMs);
}

/** Maps transient errors to a code that makes the client retry. */
function codeOfGroup(error: unknown): ErrorCode {
  const code = codeOf(error);
  return code === ErrorCode.requestTimedOut || code === ErrorCode.unknownTopicOrPartition
    ? ErrorCode.coordinatorNotAvailable
    : code;
}

/**
 * Rejects unless the peer may read `topics` and all topics of the group. The check is done here
 * because calls to the coordinator use the node's identity.
 */
async function checkUse(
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

function mayRead({ access }: KafkaHost, peer: KafkaPeer, topics: readonly string[]): boolean {
  return topics.every((topic) => access.allows(peer, "read", topic));
}

interface CoordinatorRequest {
  readonly key?: string;
  readonly keyType?: number;
  readonly keys?: readonly string[];
}

const TRANSACTION = 1;

export async function findCoordinator(
  host: KafkaHost,
  { key = "", keyType = 0, keys = [] }: CoordinatorRequest,
): Promise<object> {
  const brokers = await host.brokers();
  const own = brokers.find(({ nodeId }) => nodeId === host.nodeId);
  const find = (group: string): object => {
    const coordinator = coordinatorOf(host, group);
    const leader = coordinator === null ? 0 : host.leaderOf(coordinator);
    const broker = brokers.find(({ nodeId }) => nodeId === leader) ?? own;
    // Transactions are rejected later, in InitProducerId, because clients report the reason only at that point.
    const found = keyType === TRANSACTION ? own : coordinator === null ? undefined : broker;
    return found === undefined || keyType > TRANSACTION
      ? { errorCode: ErrorCode.coordinatorNotAvailable, nodeId: -1, host: "", port: -1 }
      : { errorCode: ErrorCode.none, ...found };
  };
  return {
    ...find(key),
    coordinators: await mapPaced(keys, (each) => ({ key: each, ...find(each) })),
  };
}

interface JoinRequest {
  readonly groupId: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs?: number;
  readonly memberId: string;
  readonly groupInstanceId?: string | null;
  readonly protocolType: string;
  readonly protocols: readonly { readonly name: string; readonly metadata: Buffer }[];
}

export async function joinGroup(
  host: KafkaHost,
  request: JoinRequest,
  { peer, clientId, clientHost, version }: Caller,
): Promise<object> {
  const { groupId, sessionTimeoutMs, memberId, groupInstanceId, protocolType } = request;
  const { rebalanceTimeoutMs: wantedMs = REBALANCE_MS } = request;
  // Clients send `max.poll.interval.ms` here, which has no upper limit.
  const rebalanceTimeoutMs = Math.min(wantedMs < 0 ? sessionTimeoutMs : wantedMs, MAX_TIMEOUT_MS);
  try {
    if (sessionTimeoutMs < 0 || sessionTimeoutMs > MAX_TIMEOUT_MS) {
      throw new KafkaRejection(ErrorCode.invalidSessionTimeout);
    }
    const member = {
      memberId,
      instanceId: groupInstanceId ?? "",
      clientId: clientId.slice(0, MAX_CLIENT_ID_LENGTH),
      clientHost,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      protocols: await toBase64(request.protocols.map(({ name, metadata }) => [name, metadata])),
    };
    await checkUse(host, peer, groupId, subscribedTopics(protocolType, member));
    const response = await callClassic<JoinResponse>(
      host,
      { ask: "join", group: groupId, protocolType, member, needsId: version >= 4 },
      rebalanceTimeoutMs + 10_000,
    );
    return {
      errorCode: response.error,
      generationId: response.generation,
      protocolName: response.protocol,
      leader: response.leaderId,
      memberId: response.memberId,
      members: response.members.map(([id, instanceId, metadata]) => ({
        memberId: id,
        groupInstanceId: instanceId === "" ? null : instanceId,
        metadata: Buffer.from(metadata, "base64"),
      })),
    };
  } catch (error) {
    return { errorCode: codeOfGroup(error), generationId: -1, memberId };
  }
}

interface SyncRequest {
  readonly groupId: string;
  readonly generationId: number;
  readonly memberId: string;
  readonly assignments: readonly { readonly memberId: string; readonly assignment: Buffer }[];
}

export async function syncGroup(
  host: KafkaHost,
  { groupId, generationId, memberId, assignments }: SyncRequest,
): Promise<object> {
  try {
    const shares = await toBase64(assignments.map((each) => [each.memberId, each.assignment]));
    const { error, assignment = "" } = await callClassic<Partial<SyncResponse>>(
      host,
      { ask: "sync", group: groupId, memberId, generation: generationId, assignments: shares },
      REBALANCE_MS,
    );
    return { errorCode: error, assignment: Buffer.from(assignment, "base64") };
  } catch (error) {
    return { errorCode: codeOfGroup(error) };
  }
}

export async function heartbeat(
  host: KafkaHost,
  { groupId, generationId, memberId }: Omit<SyncRequest, "assignments">,
): Promise<object> {
  try {
    const request = {
      ask: "heartbeat",
      group: groupId,
      memberId,
      generation: generationId,
    } as const;
    const { error } = await callClassic<{ readonly error: number }>(host, request);
    return { errorCode: error };
  } catch (error) {
    return { errorCode: codeOfGroup(error) };
  }
}

interface LeaveRequest {
  readonly groupId: string;
  readonly memberId?: string;
  readonly members?: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
  }[];
}

export async function leaveGroup(
  host: KafkaHost,
  request: LeaveRequest,
  { peer }: Caller,
): Promise<object> {
  const { groupId, memberId = "", members } = request;
  const leaving = members ?? [{ memberId, groupInstanceId: null }];
  try {
    // Only the member knows its ID, but others may know its instance name, so a request without an ID needs permission.
    if (leaving.some((member) => member.memberId === "")) {
      await checkUse(host, peer, groupId);
    }
    const left = await mapPaced(leaving, async (member) => {
      const instanceId = member.groupInstanceId ?? "";
      const asked = {
        ask: "leave",
        group: groupId,
        memberId: member.memberId,
        instanceId,
      } as const;
      const { error } = await callClassic<{ readonly error: number }>(host, asked);
      return { ...member, errorCode: error };
    });
    const errorCode = members === undefined ? left[0]?.errorCode : ErrorCode.none;
    return { errorCode, members: left };
  } catch (error) {
    return { errorCode: codeOfGroup(error) };
  }
}

interface CommitRequest {
  readonly groupId: string;
  readonly generationId: number;
  readonly memberId: string;
  readonly topics: readonly TopicPart<{
    readonly index: number;
    readonly offset: number;
    readonly leaderEpoch?: number;
    readonly metadata: string | null;
  }>[];
}

/** The offset to commit for one partition. */
interface Commit {
  readonly name: string;
  /** The partition's raft group. */
  readonly partition: number;
  readonly offset: number;
  readonly about: object;
  readonly result: { readonly index: number; errorCode: ErrorCode };
}

/** Special offsets for the end and the start of a partition. */
const SEEK_TARGETS: ReadonlyMap<number, SeekTarget> = new Map([
  [-1, "latest"],
  [-2, "earliest"],
]);

export async function offsetCommit(
  host: KafkaHost,
  request: CommitRequest,
  { peer }: Caller,
): Promise<object> {
  const { groupId, generationId, memberId, topics } = request;
  /** The last offset of a repeated partition wins. */
  const commits = new Map<string, Commit>();
  const checked = await eachPartition(
    topics,
    (topic, { index, offset, leaderEpoch = -1, metadata }) => {
      const partition = groupOf(host, topic, index);
      if (!mayRead(host, peer, [topic])) {
        return { index, errorCode: ErrorCode.topicDenied };
      }
      if (partition === null) {
        return { index, errorCode: ErrorCode.unknownTopicOrPartition };
      }
      if ((metadata?.length ?? 0) > MAX_TEXT_LENGTH) {
        return { index, errorCode: ErrorCode.offsetMetadataTooLarge };
      }
      const name = partitionName(topic, index);
      const result = commits.get(name)?.result ?? { index, errorCode: ErrorCode.none };
      const about = { metadata: metadata ?? "", ...(leaderEpoch < 0 ? {} : { leaderEpoch }) };
      commits.set(name, { name, partition, offset, about, result });
      return result;
    },
  );
  const pending = [...commits.values()];
  try {
    if (memberId === "") {
      await checkUse(host, peer, groupId);
    }
    const generation = memberId === "" ? {} : { generation: generationId };
    while (pending.length > 0) {
      const positions = await mapPaced(
        pending.slice(0, COMMIT_POSITIONS),
        async ({ partition, name, offset, about }) => {
          const target = SEEK_TARGETS.get(offset);
          return target === undefined
            ? [name, { ...about, offset }]
            : [
                name,
                { ...about, offset: await findOffset(host, partition, target), sentAs: offset },
              ];
        },
      );
      const commit = { group: groupId, memberId, positions, ...generation };
      await callCoordinator<CommitReply>(host, groupId, MqCommand.commit, commit);
      pending.splice(0, COMMIT_POSITIONS);
    }
  } catch (error) {
    const errorCode = codeOfGroup(error);
    pending.forEach(({ result }) => (result.errorCode = errorCode));
  }
  return { topics: checked };
}

interface WantedOffsets {
  readonly groupId: string;
  readonly topics: readonly { readonly name: string; readonly indexes: readonly number[] }[] | null;
}

export async function offsetFetch(
  host: KafkaHost,
  request: Partial<WantedOffsets> & { readonly groups?: readonly WantedOffsets[] },
  caller: Caller,
): Promise<object> {
  const { groupId = "", topics = null, groups } = request;
  if (groups !== undefined) {
    return {
      groups: await mapPaced(groups, (group) => offsetsOf(host, group, caller), DESCRIBE_WIDTH),
    };
  }
  return offsetsOf(host, { groupId, topics }, caller);
}

async function offsetsOf(
  host: KafkaHost,
  { groupId, topics }: WantedOffsets,
  { peer, memory }: Caller,
): Promise<object> {
  try {
    const found = await describe(host, groupId, memory, namesOf(host, topics));
    // A recreated topic has a different raft group, where the old offset is meaningless.
    const positions = new Map(
      found?.positions.filter(([partition, position]) => {
        const { topic, partition: index } = readPartitionName(partition);
        const raftGroup = groupOf(host, topic, index);
        return raftGroup !== null && raftGroup === (position.groupId ?? raftGroup);
      }),
    );
    const wanted =
      topics ??
      [...Map.groupBy([...positions.keys()].map(readPartitionName), ({ topic }) => topic)].map(
        ([name, parts]) => ({ name, indexes: parts.map(({ partition }) => partition) }),
      );
    return {
      groupId,
      errorCode: ErrorCode.none,
      topics: await eachPartition(
        wanted.map(({ name, indexes }) => ({ name, partitions: indexes })),
        (name, index) => {
          const isAllowed = mayRead(host, peer, [name]);
          const errorCode = isAllowed ? ErrorCode.none : ErrorCode.topicDenied;
          const position = isAllowed ? positions.get(partitionName(name, index)) : undefined;
          const { offset = -1, sentAs = offset, leaderEpoch = -1, metadata = "" } = position ?? {};
          return { index, offset: sentAs, leaderEpoch, metadata, errorCode };
        },
      ),
    };
  } catch (error) {
    return { groupId, topics: [], errorCode: codeOfGroup(error) };
  }
}

/** Returns the names of the existing partitions, or undefined if the request is for all or too many. */
function namesOf(host: KafkaHost, topics: WantedOffsets["topics"]): string[] | undefined {
  if (
    topics === null ||
    topics.reduce((sum, { indexes }) => sum + indexes.length, 0) > COMMIT_POSITIONS
  ) {
    return undefined;
  }
  return topics.flatMap(({ name, indexes }) =>
    indexes
      .filter((index) => groupOf(host, name, index) !== null)
      .map((index) => partitionName(name, index)),
  );
}

/**
 * Returns null for an unknown group. Pass `memory` if the description is kept for the response, and `partitions` if only
 * their offsets are needed.
 */
async function describe(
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
function orRetry(found: readonly GroupDescription[] | null): readonly GroupDescription[] {
  if (found === null) {
    throw new KafkaRejection(ErrorCode.coordinatorNotAvailable);
  }
  return found;
}

export async function describeGroups(
  host: KafkaHost,
  request: { readonly groups: readonly string[]; readonly includeAuthorizedOperations?: boolean },
  caller: Caller,
): Promise<object> {
  const { groups, includeAuthorizedOperations = false } = request;
  const authorizedOperations = includeAuthorizedOperations ? GROUP_OPERATIONS : NOT_ASKED;
  const described = mapPaced(
    [...new Set(groups)],
    async (groupId) => ({
      groupId,
      authorizedOperations,
      ...(await describeOne(host, groupId, caller)),
    }),
    DESCRIBE_WIDTH,
  );
  return { groups: await described };
}

async function describeOne(
  host: KafkaHost,
  groupId: string,
  { peer, memory }: Caller,
): Promise<object> {
  try {
    await checkUse(host, peer, groupId);
    const classic = (await describe(host, groupId, memory))?.classic ?? null;
    if (classic === null) {
      return { errorCode: ErrorCode.none, state: "Dead" };
    }
    const { state, protocolType, protocol } = classic;
    const members = classic.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.instanceId === "" ? null : member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      metadata: Buffer.from(
        member.protocols.find(([name]) => name === protocol)?.[1] ?? "",
        "base64",
      ),
      assignment: Buffer.from(member.assignment, "base64"),
    }));
    const about = { state, protocolType, protocolData: protocol, members };
    return { errorCode: ErrorCode.none, ...about };
  } catch (error) {
    return { errorCode: codeOfGroup(error) };
  }
}

/** Deletes groups with their committed offsets. */
export async function deleteGroups(
  host: KafkaHost,
  { groups }: { readonly groups: readonly string[] },
  { peer }: Caller,
): Promise<object> {
  const results = mapPaced(
    [...new Set(groups)],
    async (groupId) => {
      try {
        await checkUse(host, peer, groupId);
        const request = { group: groupId };
        const { isDeleted } = await callCoordinator<DeleteReply>(
          host,
          groupId,
          MqCommand.deleteGroup,
          request,
        );
        return { groupId, errorCode: isDeleted ? ErrorCode.none : ErrorCode.unknownGroup };
      } catch (error) {
        const isInUse = (error as { remoteCode?: string }).remoteCode === "DT_MQ_GROUP_IN_USE";
        return { groupId, errorCode: isInUse ? ErrorCode.groupInUse : codeOfGroup(error) };
      }
    },
    DESCRIBE_WIDTH,
  );
  return { results: await results };
}

/** Lists the groups of this node's share of the coordinators. Clients query every node and merge the results. */
export async function listGroups(
  host: KafkaHost,
  { statesFilter = [] }: { readonly statesFilter?: readonly string[] },
  { peer, memory }: Caller,
): Promise<object> {
  try {
    const brokers = await host.brokers();
    const own = (host.topics.coordinators?.() ?? []).filter(
      (_, at) => brokers[at % brokers.length]?.nodeId === host.nodeId,
    );
    const found = await Promise.all(
      own.map((coordinator) =>
        host.channel.call(
          MqCommand.describeGroup,
          coordinator,
          encodeJson,
          { group: "" },
          decodeWithin(memory),
          { idempotent: true },
        ),
      ),
    );
    const open = found
      .flatMap(orRetry)
      .filter((group) => mayRead(host, peer, topicsOfGroup(group, host.topics)));
    const groups = open.map(({ group, classic, members }) => ({
      groupId: group,
      protocolType: classic?.protocolType ?? "consumer",
      state: classic?.state ?? (members.length > 0 ? "Stable" : "Empty"),
    }));
    const states = new Set(statesFilter);
    const isWanted = (state: string): boolean => states.size === 0 || states.has(state);
    return { errorCode: ErrorCode.none, groups: groups.filter(({ state }) => isWanted(state)) };
  } catch (error) {
    return { errorCode: codeOfGroup(error) };
  }
}

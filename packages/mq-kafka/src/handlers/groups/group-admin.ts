import { MqCommand } from "@dt/mq";
import {
  encodeJson,
  readPartitionName,
  topicsOfGroup,
  type DeleteReply,
  type GroupDescription,
} from "@dt/mq/internal";
import type { KafkaHost } from "../../kafka-host.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { MessageWriter } from "../../protocol/message-writer.ts";
import { parseFields, type Field } from "../../protocol/schema.ts";
import { mapPaced, type Caller } from "../handler.ts";
import { GROUP_OPERATIONS, NOT_ASKED } from "../operations.ts";
import {
  deleteFor,
  checkUse,
  codeOfDeletion,
  codeOfGroup,
  decodeWithin,
  describe,
  DESCRIBE_WIDTH,
  mayRead,
  orRetry,
} from "./coordinator.ts";

/** Version 0 of the messages of Kafka's consumer protocol. */
const SUBSCRIPTION = parseFields(`
  version: int16
  topics: [string]
  userData: bytes`);
const ASSIGNMENT = parseFields(`
  version: int16
  topics: [
    name: string
    partitions: [int32]
  ]
  userData: bytes`);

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
    const found = await describe(host, groupId, memory);
    if (found === null) {
      return { state: "Dead" };
    }
    const { classic } = found;
    if (classic === null || classic.members.length === 0) {
      return { ...summaryOf(found), members: await mapPaced(found.members, nativeMember) };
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

/** As in Kafka, a group that has only committed offsets has no protocol type. */
function summaryOf({ classic, members }: GroupDescription): {
  state: string;
  protocolType: string;
} {
  return members.length > 0
    ? { state: "Stable", protocolType: "consumer" }
    : { state: classic?.state ?? "Empty", protocolType: classic?.protocolType ?? "" };
}

/** Describes a native client in the terms of Kafka's consumer protocol. */
async function nativeMember(member: GroupDescription["members"][number]): Promise<object> {
  const { memberId, instanceId, clientId, topics, partitions } = member;
  const assigned = Array.from(
    Map.groupBy(partitions.map(readPartitionName), ({ topic }) => topic),
    ([name, parts]) => ({ name, partitions: parts.map(({ partition }) => partition) }),
  );
  return {
    memberId,
    groupInstanceId: instanceId === "" ? null : instanceId,
    clientId,
    metadata: await encodeTopics(SUBSCRIPTION, topics),
    assignment: await encodeTopics(ASSIGNMENT, assigned),
  };
}

async function encodeTopics(fields: readonly Field[], topics: readonly unknown[]): Promise<Buffer> {
  const writer = new MessageWriter(0, false);
  writer.message(fields, { topics });
  return Buffer.concat(await writer.finish());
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
        const { isDeleted } = await deleteFor<DeleteReply>(
          host,
          peer,
          groupId,
          MqCommand.deleteGroup,
          request,
        );
        return { groupId, errorCode: isDeleted ? ErrorCode.none : ErrorCode.unknownGroup };
      } catch (error) {
        return { groupId, errorCode: codeOfDeletion(error) };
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
    const groups = open.map((each) => ({ groupId: each.group, ...summaryOf(each) }));
    const states = new Set(statesFilter.map((state) => state.toLowerCase()));
    const isWanted = (state: string): boolean =>
      states.size === 0 || states.has(state.toLowerCase());
    return { errorCode: ErrorCode.none, groups: groups.filter(({ state }) => isWanted(state)) };
  } catch (error) {
    // This request is for no particular coordinator, so clients do not retry NOT_COORDINATOR.
    const code = codeOfGroup(error);
    return {
      errorCode: code === ErrorCode.notCoordinator ? ErrorCode.coordinatorNotAvailable : code,
    };
  }
}

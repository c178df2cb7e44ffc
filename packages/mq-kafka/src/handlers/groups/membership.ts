import { pace } from "@dt/rpc/internal";
import { subscribedTopics, type JoinResponse, type SyncResponse } from "@dt/mq/internal";
import type { KafkaHost } from "../../kafka-host.ts";
import { ErrorCode, KafkaRejection } from "../../protocol/error-code.ts";
import { mapPaced, type Caller } from "../handler.ts";
import { callClassic, checkUse, codeOfGroup, MAX_TEXT_LENGTH } from "./coordinator.ts";

/** How long a member waits for the leader's assignment before it must rejoin. */
const SYNC_MS = 60_000;
/** The coordinator's limit for the session and rebalance timeouts. */
export const MAX_TIMEOUT_MS = 3_600_000;
/** A member ID consists of the client ID, a hyphen and a UUID. */
const MAX_CLIENT_ID_LENGTH = MAX_TEXT_LENGTH - 37;
/** Larger subscriptions or assignments do not fit in an RPC frame once they are in base64. */
const MAX_PAYLOAD_BYTES = 12 << 20;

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
  const { rebalanceTimeoutMs: wantedMs = sessionTimeoutMs } = request;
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
    // Before version 9, a restarted leader skips the assignment only if it takes itself for a follower.
    const formerLeader = version < 9 ? response.replacedLeaderId : undefined;
    return {
      errorCode: response.error,
      protocolType: response.error === ErrorCode.none ? response.protocolType : null,
      skipAssignment: response.replacedLeaderId !== undefined,
      generationId: response.generation,
      protocolName: response.protocol,
      leader: formerLeader ?? response.leaderId,
      memberId: response.memberId,
      members: (formerLeader === undefined ? response.members : []).map(
        ([id, instanceId, metadata]) => ({
          memberId: id,
          groupInstanceId: instanceId === "" ? null : instanceId,
          metadata: Buffer.from(metadata, "base64"),
        }),
      ),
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
      SYNC_MS,
    );
    return { errorCode: error, assignment: Buffer.from(assignment, "base64") };
  } catch (error) {
    return { errorCode: codeOfGroup(error) };
  }
}

export async function heartbeat(
  host: KafkaHost,
  { groupId, generationId, memberId }: Omit<SyncRequest, "assignments">,
): Promise<{ readonly errorCode: number }> {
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

/**
 * Rejects the group protocol of KIP-848, as a Kafka broker does where it is disabled. The request is advertised, because
 * librdkafka would otherwise wait for it without an error.
 */
export function consumerGroupHeartbeat(): object {
  return {
    errorCode: ErrorCode.unsupportedVersion,
    errorMessage: "dt supports only the classic group protocol; set group.protocol=classic",
    memberId: null,
    // A null assignment.
    assignmentMarker: -1,
  };
}

import type { ByteWriter } from "@dt/codec";
import { MqError } from "../errors.ts";
import type { PartitionName } from "./assign.ts";
import type { ClassicMember } from "./classic-group.ts";
import type { GroupMember, GroupPosition } from "./consumer-group.ts";

/*
 * Group commands are infrequent, so their bodies are JSON. Every request is idempotent, because
 * members choose their own ids.
 */

export interface JoinRequest {
  readonly group: string;
  readonly member: GroupMember;
  /** The member was evicted, so it must not replace a newer holder of its instance id. */
  readonly isRejoin?: boolean;
}

export interface HeartbeatRequest {
  readonly group: string;
  readonly memberId: string;
  /** The assignment version that the member has. The coordinator responds as soon as the member's shares change. */
  readonly version: number;
  /** The partitions that the member has released. */
  readonly released: readonly PartitionName[];
  /** How long the coordinator may wait for a change before it responds. */
  readonly waitMs: number;
}

export type { Shares } from "./consumer-group.ts";

export interface CommitReply {
  readonly refused: readonly PartitionName[];
}

export interface DescribeRequest {
  /** Empty to describe all groups. */
  readonly group: string;
  /** Limits the description of one group to the offsets of these partitions. */
  readonly partitions?: readonly PartitionName[] | undefined;
}

export interface DeleteRequest {
  readonly group: string;
}

/** The response is a `CommitReply` with the partitions that members subscribe to, or null for an unknown group. */
export interface DeleteOffsetsRequest {
  readonly group: string;
  readonly partitions: readonly PartitionName[];
}

export interface DeleteReply {
  /** False if the group did not exist. */
  readonly isDeleted: boolean;
}

export interface GroupDescription {
  readonly group: string;
  readonly members: readonly (GroupMember & { readonly partitions: readonly PartitionName[] })[];
  readonly positions: readonly (readonly [PartitionName, GroupPosition])[];
  /** Null for a group that uses server-side assignment. */
  readonly classic: {
    /** The state name that Kafka's tools use. */
    readonly state: string;
    readonly protocolType: string;
    readonly protocol: string;
    readonly members: readonly (ClassicMember & { readonly assignment: string })[];
  } | null;
}

export function encodeJson(writer: ByteWriter, value: unknown): void {
  writer.utf8(JSON.stringify(value));
}

/** Throws a SyntaxError. */
export function readJson(body: Buffer, start: number, end: number): unknown {
  return JSON.parse(body.toString("utf8", start, end));
}

export function decodeJson<T>(body: Buffer, start: number, end: number): T {
  try {
    return readJson(body, start, end) as T;
  } catch (cause) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" }, { cause });
  }
}

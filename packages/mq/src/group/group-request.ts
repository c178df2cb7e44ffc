import type { ByteWriter } from "@dt/codec";
import { MqError } from "../errors.ts";
import type { PartitionName } from "./assign.ts";
import type { ClassicMember } from "./classic-group.ts";
import type { GroupMember, GroupPosition } from "./consumer-group.ts";

/*
 * Bodies of the commands of consumer groups: JSON, since they are few. Every request may be repeated: members choose their ids.
 */

export interface HeartbeatRequest {
  readonly group: string;
  readonly memberId: string;
  /** What the member knows; it is told when that is not so any more. */
  readonly version: number;
  /** Partitions that it has given back. */
  readonly released: readonly PartitionName[];
  /** How long the answer may wait for something new. */
  readonly waitMs: number;
}

/** What a member has. */
export interface Shares {
  readonly version: number;
  readonly held: readonly PartitionName[];
  /** To be given back with the next heartbeat. */
  readonly revoked: readonly PartitionName[];
}

export interface CommitRequest {
  readonly group: string;
  /** Empty for somebody who is no member. */
  readonly memberId: string;
  readonly positions: readonly (readonly [PartitionName, GroupPosition])[];
}

export interface CommitReply {
  readonly refused: readonly PartitionName[];
}

export interface DescribeRequest {
  /** Empty for the names of all groups. */
  readonly group: string;
}

export interface DeleteRequest {
  readonly group: string;
}

export interface DeleteReply {
  /** False when nobody has used such a group lately. */
  readonly isDeleted: boolean;
}

export interface GroupDescription {
  readonly group: string;
  readonly members: readonly (GroupMember & { readonly partitions: readonly PartitionName[] })[];
  readonly positions: readonly (readonly [PartitionName, GroupPosition])[];
  /** Null for a group whose partitions the coordinator shares out. */
  readonly classic: {
    /** As Kafka's tools name it. */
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

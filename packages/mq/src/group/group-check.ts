import { describeJsonExcess, isCount, isRecord } from "@dt/codec/internal";
import { readJson } from "./group-request.ts";

const MAX_NAME = 249;
/** The default of `offset.metadata.max.bytes` in Kafka. */
const MAX_METADATA = 4096;
export const MAX_POSITIONS = 10_000;
const MAX_TOPICS = 1000;
/** Twice the JSON values of the largest commit. Parsing takes time for each value, however short it is. */
const MAX_VALUES = 200_000;
const MIN_SESSION_MS = 100;
const MAX_SESSION_MS = 3_600_000;

type Fields = Readonly<Record<string, unknown>>;

const CHECKS: Readonly<Record<string, (message: Fields) => boolean>> = {
  join: ({ group, member }) => isName(group) && isRecord(member) && isMember(member),
  heartbeat: ({ group, memberId, version, released, waitMs }) =>
    isName(group) &&
    isName(memberId) &&
    isCount(version) &&
    isList(released, MAX_POSITIONS, isPartition) &&
    isCount(waitMs),
  leave: ({ group, memberId }) => isName(group) && isName(memberId),
  commit: ({ group, memberId, positions }) =>
    isName(group) && isText(memberId) && isList(positions, MAX_POSITIONS, isPosition),
  describeGroup: ({ group, partitions = [] }) =>
    isText(group) && isList(partitions, MAX_POSITIONS, isPartition),
  deleteGroup: ({ group }) => isName(group),
  deleteOffsets: ({ group, partitions }) =>
    isName(group) && isList(partitions, MAX_POSITIONS, isPartition),
  classic: (message) => {
    const { ask, group, member, memberId, instanceId, generation, assignments } = message;
    const isOfMember = isText(memberId) && Number.isSafeInteger(generation);
    return (
      isName(group) &&
      ((ask === "join" && isRecord(member) && isClassicMember(member)) ||
        (ask === "sync" && isOfMember && isList(assignments, MAX_POSITIONS, isPair)) ||
        (ask === "heartbeat" && isOfMember) ||
        (ask === "leave" && isText(memberId) && isText(instanceId)))
    );
  },
};

/** Parses and validates the request in body[start, end). Returns null if it is malformed. */
export function checkRequest(
  name: string,
  body: Buffer,
  start: number,
  end: number,
): object | null {
  const isLong = end - start > MAX_VALUES;
  if (isLong && describeJsonExcess(body.subarray(start, end), MAX_VALUES, Infinity) !== null) {
    return null;
  }
  let message: unknown;
  try {
    message = readJson(body, start, end);
  } catch {
    // The caller rejects malformed input.
    return null;
  }
  return isRecord(message) && CHECKS[name]?.(message) === true ? message : null;
}

function isMember(member: Fields): boolean {
  const { memberId, instanceId, clientId, topics, sessionTimeoutMs, forgetAfterMs = 0 } = member;
  return (
    isCount(forgetAfterMs) &&
    isName(memberId) &&
    isText(instanceId) &&
    isText(clientId) &&
    isList(topics, MAX_TOPICS, isName) &&
    isCount(sessionTimeoutMs) &&
    sessionTimeoutMs >= MIN_SESSION_MS &&
    sessionTimeoutMs <= MAX_SESSION_MS
  );
}

function isClassicMember(member: Fields): boolean {
  const { memberId, instanceId, clientId, clientHost, protocols } = member;
  const times = [member["sessionTimeoutMs"], member["rebalanceTimeoutMs"]];
  return (
    [memberId, instanceId, clientId, clientHost].every(isText) &&
    times.every((time) => isCount(time) && time <= MAX_SESSION_MS) &&
    isList(protocols, 100, isPair)
  );
}

function isPair(value: unknown): boolean {
  return (
    Array.isArray(value) && value.length === 2 && value.every((each) => typeof each === "string")
  );
}

function isPosition(value: unknown): boolean {
  const [name, position] = Array.isArray(value) ? (value as unknown[]) : [];
  return (
    isPartition(name) &&
    isRecord(position) &&
    isCount(position["offset"]) &&
    typeof position["metadata"] === "string" &&
    position["metadata"].length <= MAX_METADATA &&
    isCount(position["groupId"] ?? 0) &&
    isCount(position["historyTerm"] ?? 0) &&
    isCount(position["leaderEpoch"] ?? 0) &&
    [undefined, -1, -2].includes(position["sentAs"] as number | undefined)
  );
}

function isPartition(value: unknown): boolean {
  return typeof value === "string" && /^[^/]{1,249}\/\d{1,9}$/u.test(value);
}

function isList(value: unknown, max: number, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.length <= max && value.every(isItem);
}

function isName(value: unknown): boolean {
  return isText(value) && value !== "";
}

function isText(value: unknown): boolean {
  return typeof value === "string" && value.length <= MAX_NAME;
}

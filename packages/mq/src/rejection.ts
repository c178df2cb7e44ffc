import { Status, type IncomingRequest } from "@dt/rpc";

/** Why a request was refused. Nothing was changed by it, unless its reason says so. */
const REJECTIONS = {
  DT_MQ_BACKLOG_FULL: [
    Status.denied,
    "the unread messages of a work queue exceed the topic's retentionBytes; start its workers, delete the queue or raise the limit",
  ],
  DT_MQ_BATCH_MALFORMED: [Status.invalid, "the bytes are no batch of records"],
  DT_MQ_BATCH_CRC: [Status.invalid, "the checksum of the batch is wrong"],
  DT_MQ_BATCH_COUNT: [Status.invalid, "the batch does not hold the records that its header counts"],
  DT_MQ_BATCH_NOT_SUPPORTED: [
    Status.notSupported,
    "the batch is of a version or kind that is not taken here",
  ],
  DT_MQ_BATCH_TOO_LARGE: [Status.tooLarge, "the batch is larger than the topic takes"],
  DT_MQ_TIMESTAMP_AHEAD: [Status.invalid, "the batch is stamped with a time that is yet to come"],
  DT_MQ_PRODUCER_FENCED: [Status.denied, "a newer producer with the same id has taken over"],
  DT_MQ_PRODUCER_UNKNOWN: [Status.denied, "the partition knows no earlier batch of the producer"],
  DT_MQ_SEQUENCE_GAP: [Status.denied, "a batch of the producer before this one is missing"],
  DT_MQ_NO_SPACE: [
    Status.denied,
    "the disk of a node that has the partition is to keep the space that is left",
  ],
  DT_MQ_OFFSET_AHEAD: [Status.denied, "the partition has no such offset yet"],
  DT_MQ_MEMBER_UNKNOWN: [Status.denied, "the consumer group knows no such member any more"],
  DT_MQ_MEMBER_FENCED: [Status.denied, "a newer member with the same instance id has taken over"],
  DT_MQ_NOT_OWNER: [Status.denied, "another member of the consumer group has the partition"],
  DT_MQ_GENERATION: [Status.denied, "the members of the consumer group have changed since"],
  DT_MQ_GROUP_IN_USE: [Status.denied, "the consumer group has members: they say where it stands"],
  DT_MQ_GROUP_PROTOCOL: [
    Status.denied,
    "the consumer group has members of the other kind: clients of Kafka share the partitions out among themselves, others leave that to the cluster",
  ],
  DT_MQ_QUEUE_TAGS: [Status.denied, "the work queue is one for other tags"],
  DT_MQ_JOBS_FULL: [
    Status.denied,
    "the work queue has 100 000 messages of the partition that are not done, and takes no further ones",
  ],
  DT_MQ_QUEUES_FULL: [Status.denied, "the partition has 64 work queues already"],
  DT_MQ_REQUEST_MALFORMED: [Status.invalid, "the request cannot be read"],
} as const satisfies Readonly<Record<string, readonly [Status, string]>>;

/** What callers match on. */
export type RejectionCode = keyof typeof REJECTIONS;

export function isRejectionCode(code: string): code is RejectionCode {
  return Object.hasOwn(REJECTIONS, code);
}

function rejectionStatus(code: RejectionCode): Status {
  return REJECTIONS[code][0];
}

export function rejectionReason(code: RejectionCode): string {
  return REJECTIONS[code][1];
}

/** Answers a request with a rejection. Nothing was changed. */
export function rejectRequest(request: IncomingRequest, code: RejectionCode): void {
  request.fail(rejectionStatus(code), code, rejectionReason(code));
}

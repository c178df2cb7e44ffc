import { Status, type IncomingRequest } from "@dt/rpc";

/** The status and message of each rejection. A rejected request changes nothing, unless its message says otherwise. */
const REJECTIONS = {
  DT_MQ_BACKLOG_FULL: [
    Status.denied,
    "the unread messages of a work queue exceed the topic's retentionBytes; start its workers, delete the queue or raise the limit",
  ],
  DT_MQ_BATCH_MALFORMED: [Status.invalid, "the record batch is malformed"],
  DT_MQ_BATCH_CRC: [Status.invalid, "the record batch failed its CRC check"],
  DT_MQ_BATCH_COUNT: [
    Status.invalid,
    "the records in the batch do not match the count in its header",
  ],
  DT_MQ_BATCH_NOT_SUPPORTED: [
    Status.notSupported,
    "the version or attributes of the record batch are not supported",
  ],
  DT_MQ_BATCH_TOO_LARGE: [
    Status.tooLarge,
    "the record batch exceeds the topic's maxBatchBytes, or 64 MiB after decompression",
  ],
  DT_MQ_KEY_REQUIRED: [
    Status.invalid,
    "the topic is compacted, and a message in the batch has no key",
  ],
  DT_MQ_CLEANUP_POLICY: [
    Status.denied,
    "work queues require a topic without compaction, and compaction requires a compacted topic without work queues",
  ],
  DT_MQ_TIMESTAMP_AHEAD: [Status.invalid, "the timestamp is more than an hour in the future"],
  DT_MQ_PRODUCER_FENCED: [
    Status.denied,
    "the producer was fenced by a newer producer with the same id",
  ],
  DT_MQ_PRODUCER_UNKNOWN: [
    Status.denied,
    "the partition has no record of this producer's earlier batches",
  ],
  DT_MQ_SCHEDULE_LIMIT: [
    Status.tooLarge,
    "a topic can have 1000 stored schedules, each with a message of up to 16 KiB",
  ],
  DT_MQ_SEQUENCE_GAP: [
    Status.denied,
    "the batch is out of sequence: an earlier batch of this producer is missing",
  ],
  DT_MQ_NO_SPACE: [Status.denied, "a replica of the partition is low on disk space"],
  DT_MQ_OFFSET_AHEAD: [Status.denied, "the offset is past the end of the partition"],
  DT_MQ_MEMBER_UNKNOWN: [
    Status.denied,
    "the member is not in the consumer group; it may have been evicted",
  ],
  DT_MQ_MEMBER_FENCED: [
    Status.denied,
    "the member was fenced by a newer member with the same instance id",
  ],
  DT_MQ_NOT_OWNER: [Status.denied, "another member of the consumer group owns the partition"],
  DT_MQ_GENERATION: [
    Status.denied,
    "the generation is out of date because the consumer group has rebalanced",
  ],
  DT_MQ_GROUP_IN_USE: [Status.denied, "the consumer group has active members; stop them first"],
  DT_MQ_GROUP_PROTOCOL: [
    Status.denied,
    "the consumer group has members that use the other protocol; Kafka clients and native clients cannot share a group",
  ],
  DT_MQ_QUEUE_TAGS: [Status.denied, "the work queue was created with different tags"],
  DT_MQ_JOBS_FULL: [
    Status.denied,
    "the work queue has reached the limit of 100 000 open jobs in this partition",
  ],
  DT_MQ_LEVEL: [
    Status.denied,
    "the request requires feature level 2 or higher; upgrade all nodes and remove raft.maxLevel",
  ],
  DT_MQ_QUEUES_FULL: [Status.denied, "the partition has reached the limit of 64 work queues"],
  DT_MQ_REQUEST_MALFORMED: [Status.invalid, "the request is malformed"],
} as const satisfies Readonly<Record<string, readonly [Status, string]>>;

/** The error codes with which a server rejects a request. */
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

/** Responds to a request with a rejection. */
export function rejectRequest(request: IncomingRequest, code: RejectionCode): void {
  request.fail(rejectionStatus(code), code, rejectionReason(code));
}

import { MqError } from "@dt/mq";

/** The error codes of the Kafka protocol. */
export const ErrorCode = {
  unknown: -1,
  none: 0,
  offsetOutOfRange: 1,
  corruptMessage: 2,
  unknownTopicOrPartition: 3,
  leaderNotAvailable: 5,
  notLeader: 6,
  requestTimedOut: 7,
  messageTooLarge: 10,
  offsetMetadataTooLarge: 12,
  coordinatorNotAvailable: 15,
  invalidTopic: 17,
  illegalGeneration: 22,
  inconsistentProtocol: 23,
  invalidGroupId: 24,
  unknownMember: 25,
  invalidSessionTimeout: 26,
  topicDenied: 29,
  invalidTimestamp: 32,
  unknownMechanism: 33,
  illegalLogin: 34,
  unsupportedVersion: 35,
  topicExists: 36,
  invalidPartitions: 37,
  invalidAssignment: 39,
  invalidConfig: 40,
  invalidRequest: 42,
  unsupportedFormat: 43,
  sequenceGap: 45,
  oldEpoch: 47,
  transactionsDenied: 53,
  securityDisabled: 54,
  storageError: 56,
  loginFailed: 58,
  unknownProducer: 59,
  groupInUse: 68,
  unknownGroup: 69,
  fencedInstance: 82,
  invalidRecord: 87,
} as const;
export type ErrorCode = (typeof ErrorCode)[keyof typeof ErrorCode];

const CODES: Readonly<Record<string, ErrorCode>> = {
  DT_MQ_BACKLOG_FULL: ErrorCode.storageError,
  DT_MQ_BATCH_COUNT: ErrorCode.corruptMessage,
  DT_MQ_BATCH_CRC: ErrorCode.corruptMessage,
  DT_MQ_BATCH_MALFORMED: ErrorCode.corruptMessage,
  DT_MQ_BATCH_NOT_SUPPORTED: ErrorCode.unsupportedFormat,
  DT_MQ_BATCH_TOO_LARGE: ErrorCode.messageTooLarge,
  DT_MQ_NO_SPACE: ErrorCode.storageError,
  DT_MQ_KEY_REQUIRED: ErrorCode.invalidRecord,
  DT_MQ_TIMESTAMP_AHEAD: ErrorCode.invalidTimestamp,
  DT_MQ_PRODUCER_FENCED: ErrorCode.oldEpoch,
  DT_MQ_PRODUCER_UNKNOWN: ErrorCode.unknownProducer,
  DT_MQ_SEQUENCE_GAP: ErrorCode.sequenceGap,
  DT_MQ_OFFSET_AHEAD: ErrorCode.offsetOutOfRange,
  DT_MQ_TOPIC_UNKNOWN: ErrorCode.unknownTopicOrPartition,
  DT_MQ_PARTITION_UNKNOWN: ErrorCode.unknownTopicOrPartition,
  DT_MQ_TOPIC_EXISTS: ErrorCode.topicExists,
  DT_MQ_TOPIC_INVALID: ErrorCode.invalidTopic,
  DT_MQ_MEMBER_UNKNOWN: ErrorCode.unknownMember,
  DT_MQ_MEMBER_FENCED: ErrorCode.fencedInstance,
  DT_MQ_GROUP_IN_USE: ErrorCode.unknownMember,
  DT_MQ_GROUP_PROTOCOL: ErrorCode.inconsistentProtocol,
  DT_MQ_REQUEST_MALFORMED: ErrorCode.invalidRequest,
  DT_MQ_GENERATION: ErrorCode.illegalGeneration,
  DT_SERVER_RIGHTS_DENIED: ErrorCode.topicDenied,
  DT_RAFT_GROUP_NOT_FOUND: ErrorCode.unknownTopicOrPartition,
  DT_RAFT_ENTRY_TOO_LARGE: ErrorCode.messageTooLarge,
  DT_RPC_TOO_LARGE: ErrorCode.messageTooLarge,
};

/** Fails a request, or a part of it, with a Kafka error code. */
export class KafkaRejection extends Error {
  override readonly name = "KafkaRejection";
  readonly errorCode: ErrorCode;

  constructor(errorCode: ErrorCode) {
    super(`Kafka error ${errorCode}`);
    this.errorCode = errorCode;
  }
}

/**
 * Converts an error to a Kafka error code. Unlisted errors other than MqError are treated as
 * transient, so the client retries.
 */
export function codeOf(error: unknown): ErrorCode {
  if (error instanceof KafkaRejection) {
    return error.errorCode;
  }
  const { code = "", remoteCode = "" } = error as { code?: string; remoteCode?: string | null };
  return (
    CODES[remoteCode ?? ""] ??
    CODES[code] ??
    (error instanceof MqError ? ErrorCode.unknown : ErrorCode.requestTimedOut)
  );
}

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
  notCoordinator: 16,
  invalidTopic: 17,
  invalidAcks: 21,
  illegalGeneration: 22,
  inconsistentProtocol: 23,
  invalidGroupId: 24,
  unknownMember: 25,
  invalidSessionTimeout: 26,
  rebalancing: 27,
  commitTooLarge: 28,
  topicDenied: 29,
  clusterDenied: 31,
  invalidTimestamp: 32,
  unknownMechanism: 33,
  illegalLogin: 34,
  unsupportedVersion: 35,
  topicExists: 36,
  invalidPartitions: 37,
  invalidReplicas: 38,
  invalidAssignment: 39,
  invalidConfig: 40,
  invalidRequest: 42,
  unsupportedFormat: 43,
  policyViolation: 44,
  sequenceGap: 45,
  oldEpoch: 47,
  securityDisabled: 54,
  storageError: 56,
  loginFailed: 58,
  unknownProducer: 59,
  groupInUse: 68,
  unknownGroup: 69,
  unknownFetchSession: 70,
  fencedLeaderEpoch: 74,
  fencedInstance: 82,
  groupSubscribed: 86,
  invalidRecord: 87,
  unknownTopicId: 100,
  wrongEndpointType: 114,
} as const;
export type ErrorCode = (typeof ErrorCode)[keyof typeof ErrorCode];

const CODES: Readonly<Record<string, ErrorCode>> = {
  DT_MQ_BACKLOG_FULL: ErrorCode.storageError,
  DT_MQ_BATCH_COUNT: ErrorCode.invalidRecord,
  DT_MQ_BATCH_CRC: ErrorCode.corruptMessage,
  DT_MQ_BATCH_MALFORMED: ErrorCode.invalidRecord,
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
  DT_MQ_LEVEL: ErrorCode.unsupportedVersion,
  DT_RPC_UNKNOWN_COMMAND: ErrorCode.unsupportedVersion,
  DT_SERVER_GROUP_INVALID: ErrorCode.policyViolation,
  DT_SERVER_RIGHTS_DENIED: ErrorCode.topicDenied,
  DT_RAFT_GROUP_NOT_FOUND: ErrorCode.unknownTopicOrPartition,
  DT_RAFT_ENTRY_TOO_LARGE: ErrorCode.messageTooLarge,
  DT_RPC_TOO_LARGE: ErrorCode.messageTooLarge,
};

/** Fails a request, or a part of it, with a Kafka error code. */
export class KafkaRejection extends Error {
  override readonly name = "KafkaRejection";
  readonly errorCode: ErrorCode;

  constructor(
    errorCode: ErrorCode,
    message: string = `Kafka error ${errorCode}`,
    options?: ErrorOptions,
  ) {
    super(message, options);
    this.errorCode = errorCode;
  }
}

/**
 * Converts an error to a Kafka error code. Unlisted errors of the queue are permanent. All others become `transient`,
 * which must be a code that clients retry for the request in question.
 */
export function codeOf(
  error: unknown,
  transient: ErrorCode = ErrorCode.requestTimedOut,
): ErrorCode {
  if (error instanceof KafkaRejection) {
    return error.errorCode;
  }
  const { code = "", remoteCode } = error as { code?: string; remoteCode?: string | null };
  const isPermanent = typeof code === "string" && (remoteCode ?? code).startsWith("DT_MQ_");
  return CODES[remoteCode ?? ""] ?? CODES[code] ?? (isPermanent ? ErrorCode.unknown : transient);
}

/** Returns the response fields of `handle`, or the code and the message of its error. */
export async function orFailure(handle: () => Promise<object | void>): Promise<object> {
  try {
    return (await handle()) ?? {};
  } catch (error) {
    return { errorCode: codeOf(error), errorMessage: (error as Error).message };
  }
}

import { parseFields, type Field } from "./schema.ts";

/** A supported API and its version range. */
export interface Api {
  readonly key: number;
  readonly name: string;
  readonly first: number;
  readonly last: number;
  /** The first flexible version, which has compact lengths and tagged fields. */
  readonly flexible: number;
  readonly request: readonly Field[];
  readonly response: readonly Field[];
}

const NEVER = Infinity;

function api(
  key: number,
  name: string,
  versions: readonly [first: number, last: number, flexible: number],
  request: string,
  response: string,
): Api {
  const [first, last, flexible] = versions;
  const fields = { request: parseFields(request), response: parseFields(response) };
  return { key, name, first, last, flexible, ...fields };
}

/*
 * The supported APIs. The comment after each version range names the clients that need its lowest and
 * highest version. librdkafka up to 2.11 compares Produce versions exactly, and disables compression
 * unless they start at 0.
 */
export const Apis = {
  produce: api(
    0,
    "Produce",
    [0, 8, NEVER], // 0 librdkafka, 8 Java (error messages)
    `
    transactionalId: ?string 3+
    acks: int16
    timeoutMs: int32
    topics: [
      name: string
      partitions: [
        index: int32
        records: ?bytes
      ]
    ]`,
    `
    responses: [
      name: string
      partitions: [
        index: int32
        errorCode: int16
        baseOffset: int64
        logAppendTimeMs: int64 2+
        logStartOffset: int64 5+
        recordErrors: [ 8+
          batchIndex: int32
          errorMessage: ?string
        ]
        errorMessage: ?string 8+
      ]
    ]
    throttleTimeMs: int32 1+`,
  ),
  fetch: api(
    1,
    "Fetch",
    [4, 12, 12], // 4 kafka-python, 12 @platformatic
    `
    replicaId: int32
    maxWaitMs: int32
    minBytes: int32
    maxBytes: int32
    isolationLevel: int8
    sessionId: int32 7+
    sessionEpoch: int32 7+
    topics: [
      name: string
      partitions: [
        index: int32
        currentLeaderEpoch: int32 9+
        fetchOffset: int64
        lastFetchedEpoch: int32 12+
        logStartOffset: int64 5+
        maxBytes: int32
      ]
    ]
    forgottenTopics: [ 7+
      name: string
      partitions: [int32]
    ]
    rackId: string 11+`,
    `
    throttleTimeMs: int32
    errorCode: int16 7+
    sessionId: int32 7+
    responses: [
      name: string
      partitions: [
        index: int32
        errorCode: int16
        highWatermark: int64
        lastStableOffset: int64
        logStartOffset: int64 5+
        abortedTransactions: ?[
          producerId: int64
          firstOffset: int64
        ]
        preferredReadReplica: int32 11+
        records: ?bytes
      ]
    ]`,
  ),
  listOffsets: api(
    2,
    "ListOffsets",
    [1, 5, NEVER], // 1 kafka-python, 5 @platformatic
    `
    replicaId: int32
    isolationLevel: int8 2+
    topics: [
      name: string
      partitions: [
        index: int32
        currentLeaderEpoch: int32 4+
        timestamp: int64
      ]
    ]`,
    `
    throttleTimeMs: int32 2+
    topics: [
      name: string
      partitions: [
        index: int32
        errorCode: int16
        timestamp: int64
        offset: int64
        leaderEpoch: int32 4+
      ]
    ]`,
  ),
  metadata: api(
    3,
    "Metadata",
    [0, 12, 9], // 0 kafka-python, 12 Java (topic IDs)
    `
    topics: ?[
      topicId: uuid 10+
      name: ?string
    ]
    allowAutoTopicCreation: bool 4+
    includeClusterAuthorizedOperations: bool 8-10
    includeTopicAuthorizedOperations: bool 8+`,
    `
    throttleTimeMs: int32 3+
    brokers: [
      nodeId: int32
      host: string
      port: int32
      rack: ?string 1+
    ]
    clusterId: ?string 2+
    controllerId: int32 1+
    topics: [
      errorCode: int16
      name: ?string
      topicId: uuid 10+
      isInternal: bool 1+
      partitions: [
        errorCode: int16
        index: int32
        leaderId: int32
        leaderEpoch: int32 7+
        replicaNodes: [int32]
        isrNodes: [int32]
        offlineReplicas: [int32] 5+
      ]
      authorizedOperations: int32 8+
    ]
    clusterAuthorizedOperations: int32 8-10`,
  ),
  offsetCommit: api(
    8,
    "OffsetCommit",
    [1, 8, 8], // 1 sarama, 8 @platformatic
    `
    groupId: string
    generationId: int32
    memberId: string
    groupInstanceId: ?string 7+
    retentionTimeMs: int64 2-4
    topics: [
      name: string
      partitions: [
        index: int32
        offset: int64
        leaderEpoch: int32 6+
        commitTimestamp: int64 1
        metadata: ?string
      ]
    ]`,
    `
    throttleTimeMs: int32 3+
    topics: [
      name: string
      partitions: [
        index: int32
        errorCode: int16
      ]
    ]`,
  ),
  offsetFetch: api(
    9,
    "OffsetFetch",
    [1, 8, 6], // 1 kafka-python, 8 @platformatic
    `
    groupId: string 0-7
    topics: ?[ 0-7
      name: string
      indexes: [int32]
    ]
    groups: [ 8+
      groupId: string
      topics: ?[
        name: string
        indexes: [int32]
      ]
    ]
    requireStable: bool 7+`,
    `
    throttleTimeMs: int32 3+
    topics: [ 0-7
      name: string
      partitions: [
        index: int32
        offset: int64
        leaderEpoch: int32 5+
        metadata: ?string
        errorCode: int16
      ]
    ]
    errorCode: int16 2-7
    groups: [ 8+
      groupId: string
      topics: [
        name: string
        partitions: [
          index: int32
          offset: int64
          leaderEpoch: int32
          metadata: ?string
          errorCode: int16
        ]
      ]
      errorCode: int16
    ]`,
  ),
  findCoordinator: api(
    10,
    "FindCoordinator",
    [0, 4, 3], // 0 kafka-python, 4 @platformatic
    `
    key: string 0-3
    keyType: int8 1+
    keys: [string] 4+`,
    `
    throttleTimeMs: int32 1+
    errorCode: int16 0-3
    errorMessage: ?string 1-3
    nodeId: int32 0-3
    host: string 0-3
    port: int32 0-3
    coordinators: [ 4+
      key: string
      nodeId: int32
      host: string
      port: int32
      errorCode: int16
      errorMessage: ?string
    ]`,
  ),
  joinGroup: api(
    11,
    "JoinGroup",
    [0, 9, 6], // 2 kafka-python, 9 Java (restart of a static leader)
    `
    groupId: string
    sessionTimeoutMs: int32
    rebalanceTimeoutMs: int32 1+
    memberId: string
    groupInstanceId: ?string 5+
    protocolType: string
    protocols: [
      name: string
      metadata: bytes
    ]
    reason: ?string 8+`,
    `
    throttleTimeMs: int32 2+
    errorCode: int16
    generationId: int32
    protocolType: ?string 7+
    protocolName: string
    leader: string
    skipAssignment: bool 9+
    memberId: string
    members: [
      memberId: string
      groupInstanceId: ?string 5+
      metadata: bytes
    ]`,
  ),
  heartbeat: api(
    12,
    "Heartbeat",
    [0, 4, 4], // 1 kafka-python, 4 @platformatic
    `
    groupId: string
    generationId: int32
    memberId: string
    groupInstanceId: ?string 3+`,
    `
    throttleTimeMs: int32 1+
    errorCode: int16`,
  ),
  leaveGroup: api(
    13,
    "LeaveGroup",
    [0, 4, 4], // 1 kafka-python, 4 @platformatic
    `
    groupId: string
    memberId: string 0-2
    members: [ 3+
      memberId: string
      groupInstanceId: ?string
    ]`,
    `
    throttleTimeMs: int32 1+
    errorCode: int16
    members: [ 3+
      memberId: string
      groupInstanceId: ?string
      errorCode: int16
    ]`,
  ),
  syncGroup: api(
    14,
    "SyncGroup",
    [0, 4, 4], // 1 kafka-python, 4 @platformatic
    `
    groupId: string
    generationId: int32
    memberId: string
    groupInstanceId: ?string 3+
    assignments: [
      memberId: string
      assignment: bytes
    ]`,
    `
    throttleTimeMs: int32 1+
    errorCode: int16
    assignment: bytes`,
  ),
  describeGroups: api(
    15,
    "DescribeGroups",
    [0, 5, 5], // 2 kafkajs, 5 @platformatic
    `
    groups: [string]
    includeAuthorizedOperations: bool 3+`,
    `
    throttleTimeMs: int32 1+
    groups: [
      errorCode: int16
      groupId: string
      state: string
      protocolType: string
      protocolData: string
      members: [
        memberId: string
        groupInstanceId: ?string 4+
        clientId: string
        clientHost: string
        metadata: bytes
        assignment: bytes
      ]
      authorizedOperations: int32 3+
    ]`,
  ),
  listGroups: api(
    16,
    "ListGroups",
    [0, 4, 3], // 1 kafka-python, 4 @platformatic
    `
    statesFilter: [string] 4+`,
    `
    throttleTimeMs: int32 1+
    errorCode: int16
    groups: [
      groupId: string
      protocolType: string
      state: string 4+
    ]`,
  ),
  saslHandshake: api(
    17,
    "SaslHandshake",
    [0, 1, NEVER], // 0 kafka-python, 1 @platformatic
    `
    mechanism: string`,
    `
    errorCode: int16
    mechanisms: [string]`,
  ),
  apiVersions: api(
    18,
    "ApiVersions",
    [0, 3, 3], // 0 kafka-python, 3 @platformatic
    `
    clientSoftwareName: string 3+
    clientSoftwareVersion: string 3+`,
    `
    errorCode: int16
    apiKeys: [
      apiKey: int16
      minVersion: int16
      maxVersion: int16
    ]
    throttleTimeMs: int32 1+`,
  ),
  createTopics: api(
    19,
    "CreateTopics",
    [0, 7, 5], // 0 kafka-go, 7 @platformatic
    `
    topics: [
      name: string
      partitions: int32
      replicationFactor: int16
      assignments: [
        index: int32
        brokerIds: [int32]
      ]
      configs: [
        name: string
        value: ?string
      ]
    ]
    timeoutMs: int32
    validateOnly: bool 1+`,
    `
    throttleTimeMs: int32 2+
    topics: [
      name: string
      topicId: uuid 7+
      errorCode: int16
      errorMessage: ?string 1+
      partitions: int32 5+
      replicationFactor: int16 5+
      configs: [ 5+
        name: string
        value: ?string
        readOnly: bool
        configSource: int8
        isSensitive: bool
      ]
    ]`,
  ),
  deleteTopics: api(
    20,
    "DeleteTopics",
    [0, 6, 4], // 0 kafka-go, 6 @platformatic
    `
    topics: [ 6+
      name: ?string
      topicId: uuid
    ]
    names: [string] 0-5
    timeoutMs: int32`,
    `
    throttleTimeMs: int32 1+
    responses: [
      name: ?string
      topicId: uuid 6+
      errorCode: int16
      errorMessage: ?string 5+
    ]`,
  ),
  deleteRecords: api(
    21,
    "DeleteRecords",
    [0, 2, 2], // 2 @platformatic
    `
    topics: [
      name: string
      partitions: [
        index: int32
        offset: int64
      ]
    ]
    timeoutMs: int32`,
    `
    throttleTimeMs: int32
    topics: [
      name: string
      partitions: [
        index: int32
        lowWatermark: int64
        errorCode: int16
      ]
    ]`,
  ),
  initProducerId: api(
    22,
    "InitProducerId",
    [0, 4, 2], // 0 and 4 librdkafka
    `
    transactionalId: ?string
    transactionTimeoutMs: int32
    producerId: int64 3+
    producerEpoch: int16 3+`,
    `
    throttleTimeMs: int32
    errorCode: int16
    producerId: int64
    producerEpoch: int16`,
  ),
  offsetForLeaderEpoch: api(
    23,
    "OffsetForLeaderEpoch",
    [2, 4, 4], // 2 librdkafka, 4 Java
    `
    replicaId: int32 3+
    topics: [
      name: string
      partitions: [
        index: int32
        currentLeaderEpoch: int32
        leaderEpoch: int32
      ]
    ]`,
    `
    throttleTimeMs: int32
    topics: [
      name: string
      partitions: [
        errorCode: int16
        index: int32
        leaderEpoch: int32
        endOffset: int64
      ]
    ]`,
  ),
  describeAcls: api(
    29,
    "DescribeAcls",
    [0, 3, 2], // 3 @platformatic
    `
    resourceType: int8
    resourceName: ?string
    patternType: int8 1+
    principal: ?string
    host: ?string
    operation: int8
    permissionType: int8`,
    `
    throttleTimeMs: int32
    errorCode: int16
    errorMessage: ?string
    resources: [
      resourceType: int8
      resourceName: string
      patternType: int8 1+
      acls: [
        principal: string
        host: string
        operation: int8
        permissionType: int8
      ]
    ]`,
  ),
  createAcls: api(
    30,
    "CreateAcls",
    [0, 3, 2], // 3 @platformatic
    `
    creations: [
      resourceType: int8
      resourceName: string
      patternType: int8 1+
      principal: string
      host: string
      operation: int8
      permissionType: int8
    ]`,
    `
    throttleTimeMs: int32
    results: [
      errorCode: int16
      errorMessage: ?string
    ]`,
  ),
  deleteAcls: api(
    31,
    "DeleteAcls",
    [0, 3, 2], // 3 @platformatic
    `
    filters: [
      resourceType: int8
      resourceName: ?string
      patternType: int8 1+
      principal: ?string
      host: ?string
      operation: int8
      permissionType: int8
    ]`,
    `
    throttleTimeMs: int32
    results: [
      errorCode: int16
      errorMessage: ?string
      matching: [
        errorCode: int16
        errorMessage: ?string
        resourceType: int8
        resourceName: string
        patternType: int8 1+
        principal: string
        host: string
        operation: int8
        permissionType: int8
      ]
    ]`,
  ),
  describeConfigs: api(
    32,
    "DescribeConfigs",
    [0, 4, 4], // 4 @platformatic
    `
    resources: [
      resourceType: int8
      resourceName: string
      names: ?[string]
    ]
    includeSynonyms: bool 1+
    includeDocumentation: bool 3+`,
    `
    throttleTimeMs: int32
    results: [
      errorCode: int16
      errorMessage: ?string
      resourceType: int8
      resourceName: string
      configs: [
        name: string
        value: ?string
        readOnly: bool
        isDefault: bool 0
        configSource: int8 1+
        isSensitive: bool
        synonyms: [ 1+
          name: string
          value: ?string
          source: int8
        ]
        configType: int8 3+
        documentation: ?string 3+
      ]
    ]`,
  ),
  alterConfigs: api(
    33,
    "AlterConfigs",
    [0, 2, 2], // 2 @platformatic
    `
    resources: [
      resourceType: int8
      resourceName: string
      configs: [
        name: string
        value: ?string
      ]
    ]
    validateOnly: bool`,
    `
    throttleTimeMs: int32
    responses: [
      errorCode: int16
      errorMessage: ?string
      resourceType: int8
      resourceName: string
    ]`,
  ),
  describeLogDirs: api(
    35,
    "DescribeLogDirs",
    [0, 4, 2], // 0 sarama, 4 Java
    `
    topics: ?[
      name: string
      partitions: [int32]
    ]`,
    `
    throttleTimeMs: int32
    errorCode: int16 3+
    results: [
      errorCode: int16
      logDir: string
      topics: [
        name: string
        partitions: [
          index: int32
          size: int64
          offsetLag: int64
          isFuture: bool
        ]
      ]
      totalBytes: int64 4+
      usableBytes: int64 4+
    ]`,
  ),
  saslAuthenticate: api(
    36,
    "SaslAuthenticate",
    [0, 2, 2], // 2 @platformatic
    `
    authBytes: bytes`,
    `
    errorCode: int16
    errorMessage: ?string
    authBytes: bytes
    sessionLifetimeMs: int64 1+`,
  ),
  createPartitions: api(
    37,
    "CreatePartitions",
    [0, 3, 2], // 3 @platformatic
    `
    topics: [
      name: string
      count: int32
      assignments: ?[
        brokerIds: [int32]
      ]
    ]
    timeoutMs: int32
    validateOnly: bool`,
    `
    throttleTimeMs: int32
    results: [
      name: string
      errorCode: int16
      errorMessage: ?string
    ]`,
  ),
  deleteGroups: api(
    42,
    "DeleteGroups",
    [0, 2, 2], // 2 @platformatic
    `
    groups: [string]`,
    `
    throttleTimeMs: int32
    results: [
      groupId: string
      errorCode: int16
    ]`,
  ),
  incrementalAlterConfigs: api(
    44,
    "IncrementalAlterConfigs",
    [0, 1, 1], // 1 @platformatic
    `
    resources: [
      resourceType: int8
      resourceName: string
      configs: [
        name: string
        operation: int8
        value: ?string
      ]
    ]
    validateOnly: bool`,
    `
    throttleTimeMs: int32
    responses: [
      errorCode: int16
      errorMessage: ?string
      resourceType: int8
      resourceName: string
    ]`,
  ),
  offsetDelete: api(
    47,
    "OffsetDelete",
    [0, 0, NEVER],
    `
    groupId: string
    topics: [
      name: string
      partitions: [int32]
    ]`,
    `
    errorCode: int16
    throttleTimeMs: int32
    topics: [
      name: string
      partitions: [
        index: int32
        errorCode: int16
      ]
    ]`,
  ),
  describeQuotas: api(
    48,
    "DescribeClientQuotas",
    [0, 1, 1], // 1 @platformatic
    `
    components: [
      entityType: string
      matchType: int8
      match: ?string
    ]
    strict: bool`,
    `
    throttleTimeMs: int32
    errorCode: int16
    errorMessage: ?string
    entries: ?[
      entity: [
        entityType: string
        entityName: ?string
      ]
      values: [
        key: string
        value: float64
      ]
    ]`,
  ),
  alterQuotas: api(
    49,
    "AlterClientQuotas",
    [0, 1, 1], // 1 @platformatic
    `
    entries: [
      entity: [
        entityType: string
        entityName: ?string
      ]
      operations: [
        key: string
        value: float64
        isRemoved: bool
      ]
    ]
    validateOnly: bool`,
    `
    throttleTimeMs: int32
    entries: [
      errorCode: int16
      errorMessage: ?string
      entity: [
        entityType: string
        entityName: ?string
      ]
    ]`,
  ),
  describeCluster: api(
    60,
    "DescribeCluster",
    [0, 1, 0], // 1 Java
    `
    includeClusterAuthorizedOperations: bool
    endpointType: int8 1+`,
    `
    throttleTimeMs: int32
    errorCode: int16
    errorMessage: ?string
    endpointType: int8 1+
    clusterId: string
    controllerId: int32
    brokers: [
      nodeId: int32
      host: string
      port: int32
      rack: ?string
    ]
    clusterAuthorizedOperations: int32`,
  ),
  consumerGroupHeartbeat: api(
    68,
    "ConsumerGroupHeartbeat",
    [0, 1, 0], // 1 librdkafka
    `
    groupId: string
    memberId: string
    memberEpoch: int32
    instanceId: ?string
    rackId: ?string
    rebalanceTimeoutMs: int32
    subscribedTopicNames: ?[string]
    subscribedTopicRegex: ?string 1+
    serverAssignor: ?string
    topicPartitions: ?[
      topicId: uuid
      partitions: [int32]
    ]`,
    `
    throttleTimeMs: int32
    errorCode: int16
    errorMessage: ?string
    memberId: ?string
    memberEpoch: int32
    heartbeatIntervalMs: int32
    assignmentMarker: int8`,
  ),
} as const satisfies Readonly<Record<string, Api>>;

export type ApiName = keyof typeof Apis;

const BY_KEY = new Map(
  Object.entries(Apis).map(([name, each]) => [
    each.key,
    { name: name as ApiName, api: each as Api },
  ]),
);

/** Returns null for an unsupported API. */
export function findApi(key: number): { readonly name: ApiName; readonly api: Api } | null {
  return BY_KEY.get(key) ?? null;
}

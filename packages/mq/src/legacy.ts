// Released names that users do not need. They keep working, and the API reference omits them.
export { recordCount } from "./batch/layout.ts";
export { timeOfMessage } from "./batch/time-of-message.ts";
export type { RejectedPosition as RefusedPosition } from "./client/consumer/group-consumer.ts";
export { decodeSummary } from "./command/describe.ts";
export {
  decodeFetchReply,
  encodeFetch,
  MAX_FETCH_PARTS,
  PartOutcome,
  readFetch,
  type Fetched,
} from "./command/fetch.ts";
export { encodeFind, type SeekTarget as Place } from "./command/find.ts";
export { MqCommand } from "./command/numbers.ts";
export { decodeOffset, encodeOffset } from "./command/offset.ts";
export { partitionName, readPartitionName } from "./group/assign.ts";
export type {
  ClassicMember,
  JoinResponse,
  SyncResponse,
  JoinResponse as JoinAnswer,
  SyncResponse as SyncAnswer,
} from "./group/classic-group.ts";
export type {
  ClassicResponse,
  ClassicRequest,
  ClassicResponse as ClassicAnswer,
} from "./group/classic-requests.ts";
export { coordinatorParts, type CoordinatorParts } from "./group/coordinator-parts.ts";
export { CoordinatorState } from "./group/coordinator-state.ts";
export type { CoordinatorGroup } from "./group/coordinator.ts";
export type { GroupOutcome } from "./group/group-entry.ts";
export { subscribedTopics, topicsOfGroup } from "./group/group-permissions.ts";
export {
  decodeJson,
  encodeJson,
  type CommitReply,
  type CommitRequest,
  type DeleteReply,
  type HeartbeatRequest,
  type Shares,
  type GroupDescription,
} from "./group/group-request.ts";
export { PartitionState } from "./partition/partition-state.ts";
export type { RejectionCode as RefusalCode } from "./rejection.ts";
export { addTopicCommands } from "./server/topic-commands.ts";

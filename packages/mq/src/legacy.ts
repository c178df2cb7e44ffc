// Released names that users do not need. They keep working, and the API reference omits them.
export { /** @deprecated Internal, with no replacement. */ recordCount } from "./batch/layout.ts";
export {
  /** @deprecated Internal, with no replacement. */ timeOfMessage,
} from "./batch/time-of-message.ts";
export type {
  /** @deprecated Use `RejectedPosition`. */ RejectedPosition as RefusedPosition,
} from "./client/consumer/group-consumer.ts";
export {
  /** @deprecated Internal, with no replacement. */ decodeSummary,
} from "./command/describe.ts";
export {
  /** @deprecated Internal, with no replacement. */ decodeFetchReply,
  /** @deprecated Internal, with no replacement. */ encodeFetch,
  /** @deprecated Internal, with no replacement. */ MAX_FETCH_PARTS,
  /** @deprecated Internal, with no replacement. */ PartOutcome,
  /** @deprecated Internal, with no replacement. */ readFetch,
  /** @deprecated Internal, with no replacement. */ type Fetched,
} from "./command/fetch.ts";
export {
  /** @deprecated Internal, with no replacement. */ encodeFind,
  /** @deprecated Use `SeekTarget`. */ type SeekTarget as Place,
} from "./command/find.ts";
export {
  /** @deprecated Internal, with no replacement. */ decodeOffset,
  /** @deprecated Internal, with no replacement. */ encodeOffset,
} from "./command/offset.ts";
export {
  /** @deprecated Internal, with no replacement. */ partitionName,
  /** @deprecated Internal, with no replacement. */ readPartitionName,
} from "./group/assign.ts";
export type {
  /** @deprecated Internal, with no replacement. */ ClassicMember,
  /** @deprecated Internal, with no replacement. */ JoinResponse,
  /** @deprecated Internal, with no replacement. */ SyncResponse,
  /** @deprecated Internal, with no replacement. */ JoinResponse as JoinAnswer,
  /** @deprecated Internal, with no replacement. */ SyncResponse as SyncAnswer,
} from "./group/classic-group.ts";
export type {
  /** @deprecated Internal, with no replacement. */ ClassicResponse,
  /** @deprecated Internal, with no replacement. */ ClassicRequest,
  /** @deprecated Internal, with no replacement. */ ClassicResponse as ClassicAnswer,
} from "./group/classic-requests.ts";
export {
  /** @deprecated Internal, with no replacement. */ coordinatorParts,
  /** @deprecated Internal, with no replacement. */ type CoordinatorParts,
} from "./group/coordinator-parts.ts";
export {
  /** @deprecated Internal, with no replacement. */ CoordinatorState,
} from "./group/coordinator-state.ts";
export type {
  /** @deprecated Internal, with no replacement. */ CoordinatorGroup,
} from "./group/coordinator.ts";
export type {
  /** @deprecated Internal, with no replacement. */ GroupOutcome,
} from "./group/group-entry.ts";
export {
  /** @deprecated Internal, with no replacement. */ subscribedTopics,
  /** @deprecated Internal, with no replacement. */ topicsOfGroup,
} from "./group/group-permissions.ts";
export {
  /** @deprecated Internal, with no replacement. */ decodeJson,
  /** @deprecated Internal, with no replacement. */ encodeJson,
  /** @deprecated Internal, with no replacement. */ type CommitReply,
  /** @deprecated Internal, with no replacement. */ type CommitRequest,
  /** @deprecated Internal, with no replacement. */ type DeleteReply,
  /** @deprecated Internal, with no replacement. */ type HeartbeatRequest,
  /** @deprecated Internal, with no replacement. */ type Shares,
  /** @deprecated Internal, with no replacement. */ type GroupDescription,
} from "./group/group-request.ts";
export {
  /** @deprecated Internal, with no replacement. */ PartitionState,
} from "./partition/partition-state.ts";
export type {
  /** @deprecated Use `RejectionCode`. */ RejectionCode as RefusalCode,
} from "./rejection.ts";
export {
  /** @deprecated Internal, with no replacement. */ addTopicCommands,
} from "./server/topic-commands.ts";

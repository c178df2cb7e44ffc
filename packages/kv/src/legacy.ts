// Released names that users do not need. They keep working, and the API reference omits them.
export {
  /** @deprecated Internal, with no replacement. */ EntryKind,
  /** @deprecated Internal, with no replacement. */ DIRECTORY_KINDS,
  /** @deprecated Internal, with no replacement. */ directoryCommand,
} from "./command/numbers.ts";
export {
  /** @deprecated Internal, with no replacement. */ decodeGetReply,
  /** @deprecated Internal, with no replacement. */ encodeGet,
  /** @deprecated Internal, with no replacement. */ type GetRequest,
} from "./command/read/get.ts";
export type {
  /** @deprecated Use `CountResponse`. */ CountResponse as CountAnswer,
} from "./command/read/list.ts";
export {
  /** @deprecated Internal, with no replacement. */ BatchPutWalk,
} from "./command/write/batch-put.ts";
export {
  /** @deprecated Internal, with no replacement. */ encodeCas,
} from "./command/write/cas.ts";
export {
  /** @deprecated Internal, with no replacement. */ encodeDelete,
} from "./command/write/delete.ts";
export {
  /** @deprecated Internal, with no replacement. */ decodeRevision,
  /** @deprecated Internal, with no replacement. */ encodePut,
} from "./command/write/put.ts";
export type {
  /** @deprecated Use `RejectionCode`. */ RejectionCode as RefusalCode,
} from "./rejection.ts";
export type {
  /** @deprecated Use `CanaryRule`. */ CanaryRule as GrayRule,
  /** @deprecated Use `CanaryTarget`. */ CanaryTarget as GrayTarget,
} from "./releases/records/canary-rule.ts";
export type {
  /** @deprecated Use `KvPermission`. */ KvPermission as KvRight,
} from "./server/guard.ts";
export {
  /** @deprecated Internal, with no replacement. */ moveRevisions,
  /** @deprecated Internal, with no replacement. */ surveyTree,
  /** @deprecated Internal, with no replacement. */ type TreeSurvey,
} from "./snapshot/revisions.ts";
export {
  /** @deprecated Internal, with no replacement. */ valuesIn,
  /** @deprecated Internal, with no replacement. */ type LocalValue,
} from "./store/query/values-in.ts";
export { /** @deprecated Internal, with no replacement. */ watchersOf } from "./watch/watch-hub.ts";

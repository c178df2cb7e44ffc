// Released names that users do not need. They keep working, and the API reference omits them.
export { EntryKind, DIRECTORY_KINDS, directoryCommand } from "./command/numbers.ts";
export { decodeGetReply, encodeGet, type GetRequest } from "./command/read/get.ts";
export type { CountResponse as CountAnswer } from "./command/read/list.ts";
export { BatchPutWalk } from "./command/write/batch-put.ts";
export { encodeCas } from "./command/write/cas.ts";
export { encodeDelete } from "./command/write/delete.ts";
export { decodeRevision, encodePut } from "./command/write/put.ts";
export type { RejectionCode as RefusalCode } from "./rejection.ts";
export type {
  CanaryRule as GrayRule,
  CanaryTarget as GrayTarget,
} from "./releases/records/canary-rule.ts";
export type { KvPermission as KvRight } from "./server/guard.ts";
export { moveRevisions, surveyTree, type TreeSurvey } from "./snapshot/revisions.ts";
export { valuesIn, type LocalValue } from "./store/query/values-in.ts";
export { watchersOf } from "./watch/watch-hub.ts";

// For the other packages of this repository. These names can change in any release.
export { listEntries } from "./client/list-entries.ts";
export { addNode, itemsOf, type Branch } from "./document/branch.ts";
export * from "./document/escapes.ts";
export * from "./document/key-segment.ts";
export * from "./document/leaf-text.ts";
export { overlayLayers } from "./document/overlay.ts";
export * from "./document/scalar-text.ts";
export { canaryAssignment } from "./releases/records/assignment.ts";
export { thisInstance } from "./releases/records/canary-rule.ts";
export { toDocument } from "./releases/schemas/json-schema.ts";
export { diffLines } from "./releases/values/line-diff.ts";
export { localNamespaces, type LocalNamespace } from "./releases/local-releases.ts";
export * from "./releases/instances/polling-instance.ts";
export { ReleaseKeys } from "./releases/records/release-keys.ts";
export { commitChanges, type Origin, type PendingRelease } from "./releases/releases.ts";
export { RolloutDriver } from "./releases/rollouts/rollout-driver.ts";
export { SHARED } from "./releases/values/profile-secrets.ts";
export * from "./releases/values/secrets.ts";
export { keepSecrets, secretName, secretsIn } from "./releases/values/kept-secrets.ts";
export {
  mayHaveRecord,
  mayHaveSecret,
  recordsByNamespace,
  type KeyNode,
} from "./releases/values/stored-secrets.ts";
export {
  describeDenial,
  describeLeaseDenial,
  outdatedPermissions,
} from "./server/access/denial.ts";
export { canonicalOf, hasSpelledNumbers, spelledNumber } from "./releases/values/spelled-number.ts";
export { packValues, unpackValues, type PackedValues } from "./releases/values/stored-values.ts";
export * from "./releases/values/overriders.ts";
export { asVariable, variableOf } from "./releases/values/merge-values.ts";
export { isNull, keepType, typedValue, typeOf } from "./releases/values/value-type.ts";
export { replaceFile } from "./settings/replace-file.ts";
export { mergeValues, mergeValuesInTurns } from "./releases/values/merge-values.ts";
export { originEndpoints, SettingsFile, type KeptSettings } from "./settings/settings-file.ts";
export {
  LastingRejection,
  Superseded,
  type Loading,
  type SettingsContent,
  type SettingsLoader,
  type Wave,
} from "./settings/settings-loader.ts";
export { hasDefaultLimits, MAX_HISTORY_BYTES } from "./store/history/history-limits.ts";
export {
  changedValuesIn,
  updatedMsOf,
  valueAt,
  type LocalValue,
  valuesIn,
} from "./store/query/values-in.ts";
export { Slice, sortInSlices } from "./store/work.ts";
export { headerOf } from "./command/header.ts";
export { encodeTxns } from "./command/txn/txn-request.ts";
export { observeWrites, type ObservedWrite, type OnOutcome } from "./server/observed-writes.ts";
export { MAX_TXN_OPERATIONS } from "./command/txn/txn-numbers.ts";
export { hasShortRevisions, historyRevision } from "./store/new-history.ts";
export { BatchPutWalk } from "./command/write/batch-put.ts";
export { DIRECTORY_KINDS, EntryKind, directoryCommand } from "./command/numbers.ts";
export { watchersOf } from "./watch/watch-hub.ts";
export { encodeDelete } from "./command/write/delete.ts";
export { encodePut } from "./command/write/put.ts";
export { moveRevisions, surveyTree, type TreeSurvey } from "./snapshot/revisions.ts";
export { encodeCas } from "./command/write/cas.ts";
export { MAX_BATCH_KEYS } from "./command/write/batch-put.ts";
export { MAX_KEY_BYTES } from "./store/byte-key.ts";
export { MAX_VALUE_BYTES } from "./store/record.ts";
export { type PartDigest, digestNext, digestPart } from "./store/part-digest.ts";
export { addDirectoryCommands } from "./server/kv-commands.ts";
export { diffBytes, diffValues } from "./releases/values/stored-values.ts";
export { applyDraft, toEntry } from "./releases/records/draft.ts";
export { listNamespaces } from "./releases/list-namespaces.ts";
export { resolveRelease } from "./releases/records/canary-rule.ts";
export { checker } from "./errors.ts";

// For the other packages of this repository. These names can change in any release.
export { addNode, itemsOf, type Branch } from "./document/branch.ts";
export * from "./document/escapes.ts";
export * from "./document/key-segment.ts";
export * from "./document/leaf-text.ts";
export * from "./document/scalar-text.ts";
export { canaryAssignment } from "./releases/assignment.ts";
export { thisInstance } from "./releases/canary-rule.ts";
export { toDocument } from "./releases/json-schema.ts";
export { diffLines } from "./releases/line-diff.ts";
export { PollingInstance, type DueRelease } from "./releases/polling-instance.ts";
export { isSecret, maskChanges, maskValues } from "./releases/secrets.ts";
export { describeDenial, describeLeaseDenial, outdatedPermissions } from "./server/denial.ts";
export { canonicalOf, hasSpelledNumbers, spelledNumber } from "./releases/spelled-number.ts";
export type { SettingsContent } from "./settings/settings.ts";
export { hasDefaultLimits, MAX_HISTORY_BYTES } from "./store/history/history-limits.ts";
export { changedValuesIn, valueAt } from "./store/query/values-in.ts";
export { Slice, sortInSlices } from "./store/work.ts";

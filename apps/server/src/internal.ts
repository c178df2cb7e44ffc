// For the other packages of this repository. These names can change in any release.
export { findFreePort } from "./local-cluster/free-port.ts";
export { initialHeapFlag } from "./process/node-flags.ts";
export type { StoreInfo } from "./gen/stores.ts";
export { asStore } from "./stores/flat-store.ts";
export { pastEvents, type PastEvent } from "./stores/past-events.ts";
export { describeUnknownStore, findStore, type Store, type StoreWatch } from "./stores/store.ts";
export { VARIABLE_PREFIX } from "./http/config/flat-formats.ts";
export {
  findLostFormats,
  isRejected,
  type FormatCheck,
  type LostFormat,
} from "./http/config/lost-formats.ts";
export {
  isFlat,
  RELEASE_FORMATS,
  releaseVariables,
  writeRelease,
  type ReleaseFormat,
} from "./http/config/release-formats.ts";
export { simulateLinks } from "./local-cluster/link-faults.ts";
export { buildTree } from "./documents/build-tree.ts";
export { type StoredNode, flattenTree } from "./documents/flatten-tree.ts";
export { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
export { excessOf, MAX_INPUT_BYTES, TOO_LARGE } from "./documents/input-limits.ts";
export { overlay } from "./documents/overlay.ts";
export { joinDocuments, readTree, readTrees, textOf } from "./documents/read-tree.ts";
export { startReading } from "./documents/reading.ts";
export { keepTypes, toValues } from "./documents/release-values.ts";
export {
  SOURCE_FORMATS,
  type SourceFormat,
  formatOfFile,
  isSettingsFile,
} from "./documents/source-format.ts";
export {
  sourceOf,
  SpringOrder,
  stemOf,
  type SpringDocument,
} from "./documents/spring/spring-order.ts";
export { type Grouping, byApplication, byProfile } from "./documents/spring/spring-profiles.ts";
export { type Tree, type TreeProblem, countLeaves } from "./documents/tree.ts";
export { TREE_FORMATS, type TreeFormat } from "./documents/source-format.ts";
export { writeTree } from "./documents/write-tree.ts";
export { SERVER_PROGRAM } from "./local-cluster/node-process.ts";
export {
  endsInSpace,
  passwordIn,
  passwordLogin,
  readCredentialFile,
} from "./security/password-login.ts";
export { nodeJson } from "./http/tree/node-json.ts";
export { parseTxn, txnJson } from "./http/tree/txn-json.ts";
export { MonitorDefinition } from "./gen/monitor.ts";
export { prepareCluster } from "./local-cluster/start-cluster.ts";
export { readClusterFile } from "./local-cluster/cluster-file.ts";

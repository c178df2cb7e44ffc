// For the other packages of this repository. These names can change in any release.
export { findFreePort } from "./local-cluster/free-port.ts";
export { serverEnvironment } from "./process/node-flags.ts";
export type { StoreInfo } from "./gen/stores.ts";
export { asStore } from "./stores/flat-store.ts";
export { describeUnknownStore, findStore, type Store, type StoreWatch } from "./stores/store.ts";
export { VARIABLE_PREFIX } from "./http/config/flat-formats.ts";
export { findLostFormats, type LostFormat } from "./http/config/lost-formats.ts";
export { matchesProfiles, PROFILE_OPERATOR } from "./http/config/profile-expression.ts";
export {
  RELEASE_FORMATS,
  releaseVariables,
  writeRelease,
  type ReleaseFormat,
} from "./http/config/release-formats.ts";
export { simulateLinks } from "./local-cluster/link-faults.ts";

// For the other packages of this repository. These names can change in any release.
export { FIRST_GROUP } from "./definition/description.ts";
export { checkFirstGroup, firstGroupOf } from "./inspection/first-group.ts";
export type { ReplicaReport } from "./inspection/protocol.ts";
export { exportService, queryService } from "./inspection/query-service.ts";
export {
  type ReplicaStatus,
  serviceStatus,
  type ServiceStatus,
  type ShardStatus,
} from "./inspection/service-status.ts";
export { NO_KEY_VALUE } from "./server/security.ts";
export { offlineStore } from "./sqlite/offline-store.ts";

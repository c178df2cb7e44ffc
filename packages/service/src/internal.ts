// For the other packages of this repository. These names can change in any release.
export type { ReplicaReport } from "./inspection/protocol.ts";
export {
  type ReplicaStatus,
  serviceStatus,
  type ServiceStatus,
  type ShardStatus,
} from "./inspection/service-status.ts";

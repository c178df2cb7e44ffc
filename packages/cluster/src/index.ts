export { PERMISSIONS, type Permission } from "./acl/acl-entry.ts";
export { ClusterAcl, type Question } from "./acl/cluster-acl.ts";
export { mayUse, type Trusted } from "./acl/command-access.ts";
export type { HostPort } from "./address.ts";
export {
  ClusterAdmin,
  type AdminStep,
  type BalanceOptions,
  type ClusterAdminOptions,
} from "./admin/cluster-admin.ts";
export type { ClusterStatus, GroupRow, NodeRow } from "./admin/cluster-status.ts";
export {
  failureDomains,
  riskOfAbsence,
  riskOfDeparture,
  type FailureDomain,
  type Risk,
} from "./admin/fault-tolerance.ts";
export type { TakeOverPlan } from "./admin/forced-takeover.ts";
export type { GroupHealth } from "./admin/group-health.ts";
export { ServerError, type ServerFault, type ConfigProblem, type NodeExit } from "./errors.ts";
export { ExitCode } from "./exit-code.ts";
export type { CanIReply, RightsBook as AclRules } from "./gen/rights.ts";
export type { GroupKind, GroupParts, GroupNode, KindSource } from "./groups/group-kinds.ts";
export {
  GroupAdmin,
  type AdminOptions,
  type GroupChange,
  type NewGroup,
} from "./metadata/group-admin.ts";
export type { ListedGroup, GroupEntry } from "./metadata/group-entry.ts";
export { CONFIG_GROUP_ID } from "./metadata/names.ts";
export type {
  NodeOptions,
  NodeDeps,
  NodeLogger,
  ClusterSecurity,
  StartingNode,
  OpenNode,
  RunningNode,
} from "./node/node-options.ts";
export { startNode } from "./node/start-node.ts";
export {
  placeEvenly,
  type PlacedGroup,
  type Placement,
  type PlacementStrategy,
} from "./placement/placement.ts";
export type { LabelsByNode, NodeLabels } from "./zones/labels.ts";

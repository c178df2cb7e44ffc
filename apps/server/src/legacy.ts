// Released names that users do not need. They keep working, and the API reference omits them.
export { MonitorDefinition } from "./gen/monitor.ts";
export { passwordIn, passwordLogin } from "./security/password-login.ts";
export { nodeJson } from "./http/tree/node-json.ts";
export { parseTxn, txnJson } from "./http/tree/txn-json.ts";

// Re-exports from the underlying packages.
export {
  ExitCode,
  CONFIG_GROUP_ID,
  ClusterAdmin,
  riskOfAbsence,
  riskOfDeparture,
  GroupAdmin,
  placeEvenly,
  ClusterAcl,
  PERMISSIONS,
  ServerError,
  type HostPort,
  type AdminStep,
  type BalanceOptions,
  type ClusterAdminOptions,
  type ClusterStatus,
  type GroupRow,
  type NodeRow,
  type TakeOverPlan,
  type GroupHealth,
  type Risk,
  type AdminOptions,
  type GroupChange,
  type NewGroup,
  type ListedGroup,
  type GroupEntry,
  type GroupParts,
  type PlacedGroup,
  type Placement,
  type PlacementStrategy,
  type Question,
  type Permission,
  type AclRules,
  type CanIReply,
  type ConfigProblem,
  type NodeExit,
  type ServerFault,
} from "@dt/cluster";
export {
  formatAddress,
  parseAddress,
  BACKUP_COMMANDS,
  MONITOR_COMMANDS,
  BackupDefinition,
  type BackupEntries,
  type BackupHead,
  type BackupPart,
} from "@dt/cluster/internal";
export {
  describeExitCode,
  errorCode,
  askNodes,
  describeDifference,
  groupsIn,
  keepRestored,
  placeRestored,
  restoredValue,
  forgetWitnesses,
  isWitnessEntry,
  PARTITION_KIND,
  REPORT_COMMANDS,
  GroupsDefinition,
  describeExit,
  type NodeResponse,
  type NodeReport,
  type ReportedGroup,
} from "@dt/cluster/internal";
export {
  TopicAdmin,
  type ListedTopic,
  type NewTopic,
  type TopicChange,
  type TopicEntry,
} from "@dt/mq/broker";

// Aliases under the names of earlier releases.
export {
  CONFIG_GROUP_ID as KV_GROUP_ID,
  GroupAdmin as GroupDirectory,
  ClusterAcl as ClusterRights,
  PERMISSIONS as RIGHT_NAMES,
  type ClusterStatus as ClusterPicture,
  type GroupHealth as GroupOutlook,
  type GroupParts as GroupMake,
  type PlacementStrategy as Placing,
  type Permission as Right,
} from "@dt/cluster";
export { TopicAdmin as TopicDirectory } from "@dt/mq/broker";
export { type NodeResponse as NodeAnswer, type RightsBook } from "@dt/cluster/internal";

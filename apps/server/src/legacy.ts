// Released names that users do not need. They keep working, and the API reference omits them.
export {
  /** @deprecated Internal, with no replacement. */ MonitorDefinition,
} from "./gen/monitor.ts";
export {
  /** @deprecated Internal, with no replacement. */ passwordIn,
  /** @deprecated Internal, with no replacement. */ passwordLogin,
} from "./security/password-login.ts";
export {
  /** @deprecated Internal, with no replacement. */ nodeJson,
} from "./http/tree/node-json.ts";
export {
  /** @deprecated Internal, with no replacement. */ parseTxn,
  /** @deprecated Internal, with no replacement. */ txnJson,
} from "./http/tree/txn-json.ts";

// Re-exports from the underlying packages.
export {
  /** @deprecated Use `ExitCode` of `dt/cluster`. */ ExitCode,
  /** @deprecated Use `CONFIG_GROUP_ID` of `dt/cluster`. */ CONFIG_GROUP_ID,
  /** @deprecated Use `ClusterAdmin` of `dt/cluster`. */ ClusterAdmin,
  /** @deprecated Internal, with no replacement. */ riskOfAbsence,
  /** @deprecated Internal, with no replacement. */ riskOfDeparture,
  /** @deprecated Use `GroupAdmin` of `dt/cluster`. */ GroupAdmin,
  /** @deprecated Use `placeEvenly` of `dt/cluster`. */ placeEvenly,
  /** @deprecated Use `ClusterAcl` of `dt/cluster`. */ ClusterAcl,
  /** @deprecated Use `PERMISSIONS` of `dt/cluster`. */ PERMISSIONS,
  /** @deprecated Use `ServerError` of `dt/cluster`. */ ServerError,
  /** @deprecated Use `HostPort` of `dt/cluster`. */ type HostPort,
  /** @deprecated Use `AdminStep` of `dt/cluster`. */ type AdminStep,
  /** @deprecated Use `BalanceOptions` of `dt/cluster`. */ type BalanceOptions,
  /** @deprecated Use `ClusterAdminOptions` of `dt/cluster`. */ type ClusterAdminOptions,
  /** @deprecated Use `ClusterStatus` of `dt/cluster`. */ type ClusterStatus,
  /** @deprecated Use `GroupRow` of `dt/cluster`. */ type GroupRow,
  /** @deprecated Use `NodeRow` of `dt/cluster`. */ type NodeRow,
  /** @deprecated Use `TakeOverPlan` of `dt/cluster`. */ type TakeOverPlan,
  /** @deprecated Use `GroupHealth` of `dt/cluster`. */ type GroupHealth,
  /** @deprecated Internal, with no replacement. */ type Risk,
  /** @deprecated Use `AdminOptions` of `dt/cluster`. */ type AdminOptions,
  /** @deprecated Use `GroupChange` of `dt/cluster`. */ type GroupChange,
  /** @deprecated Use `NewGroup` of `dt/cluster`. */ type NewGroup,
  /** @deprecated Use `ListedGroup` of `dt/cluster`. */ type ListedGroup,
  /** @deprecated Use `GroupEntry` of `dt/cluster`. */ type GroupEntry,
  /** @deprecated Use `GroupParts` of `dt/cluster`. */ type GroupParts,
  /** @deprecated Use `PlacedGroup` of `dt/cluster`. */ type PlacedGroup,
  /** @deprecated Use `Placement` of `dt/cluster`. */ type Placement,
  /** @deprecated Use `PlacementStrategy` of `dt/cluster`. */ type PlacementStrategy,
  /** @deprecated Use `Question` of `dt/cluster`. */ type Question,
  /** @deprecated Use `Permission` of `dt/cluster`. */ type Permission,
  /** @deprecated Use `AclRules` of `dt/cluster`. */ type AclRules,
  /** @deprecated Use `CanIReply` of `dt/cluster`. */ type CanIReply,
  /** @deprecated Use `ConfigProblem` of `dt/cluster`. */ type ConfigProblem,
  /** @deprecated Use `NodeExit` of `dt/cluster`. */ type NodeExit,
  /** @deprecated Use `ServerFault` of `dt/cluster`. */ type ServerFault,
} from "@dt/cluster";
export {
  /** @deprecated Internal, with no replacement. */ formatAddress,
  /** @deprecated Internal, with no replacement. */ parseAddress,
  /** @deprecated Internal, with no replacement. */ BACKUP_COMMANDS,
  /** @deprecated Internal, with no replacement. */ MONITOR_COMMANDS,
  /** @deprecated Internal, with no replacement. */ BackupDefinition,
  /** @deprecated Internal, with no replacement. */ type BackupEntries,
  /** @deprecated Internal, with no replacement. */ type BackupHead,
  /** @deprecated Internal, with no replacement. */ type BackupPart,
} from "@dt/cluster/internal";
export {
  /** @deprecated Internal, with no replacement. */ describeExitCode,
  /** @deprecated Internal, with no replacement. */ errorCode,
  /** @deprecated Internal, with no replacement. */ askAddresses as askNodes,
  /** @deprecated Internal, with no replacement. */ describeDifference,
  /** @deprecated Internal, with no replacement. */ groupsIn,
  /** @deprecated Internal, with no replacement. */ keepRestored,
  /** @deprecated Internal, with no replacement. */ placeRestored,
  /** @deprecated Internal, with no replacement. */ restoredValue,
  /** @deprecated Internal, with no replacement. */ forgetWitnesses,
  /** @deprecated Internal, with no replacement. */ isWitnessEntry,
  /** @deprecated Internal, with no replacement. */ PARTITION_KIND,
  /** @deprecated Internal, with no replacement. */ REPORT_COMMANDS,
  /** @deprecated Internal, with no replacement. */ GroupsDefinition,
  /** @deprecated Internal, with no replacement. */ describeExit,
  /** @deprecated Internal, with no replacement. */ type NodeResponse,
  /** @deprecated Internal, with no replacement. */ type NodeReport,
  /** @deprecated Internal, with no replacement. */ type ReportedGroup,
} from "@dt/cluster/internal";
export {
  /** @deprecated Use `TopicAdmin` of `dt/mq/broker`. */ TopicAdmin,
  /** @deprecated Use `ListedTopic` of `dt/mq/broker`. */ type ListedTopic,
  /** @deprecated Use `NewTopic` of `dt/mq/broker`. */ type NewTopic,
  /** @deprecated Use `TopicChange` of `dt/mq/broker`. */ type TopicChange,
  /** @deprecated Use `TopicEntry` of `dt/mq/broker`. */ type TopicEntry,
} from "@dt/mq/broker";

// Aliases under the names of earlier releases.
export {
  /** @deprecated Use `CONFIG_GROUP_ID` of `dt/cluster`. */ CONFIG_GROUP_ID as KV_GROUP_ID,
  /** @deprecated Use `GroupAdmin` of `dt/cluster`. */ GroupAdmin as GroupDirectory,
  /** @deprecated Use `ClusterAcl` of `dt/cluster`. */ ClusterAcl as ClusterRights,
  /** @deprecated Use `PERMISSIONS` of `dt/cluster`. */ PERMISSIONS as RIGHT_NAMES,
  /** @deprecated Use `ClusterStatus` of `dt/cluster`. */ type ClusterStatus as ClusterPicture,
  /** @deprecated Use `GroupHealth` of `dt/cluster`. */ type GroupHealth as GroupOutlook,
  /** @deprecated Use `GroupParts` of `dt/cluster`. */ type GroupParts as GroupMake,
  /** @deprecated Use `PlacementStrategy` of `dt/cluster`. */ type PlacementStrategy as Placing,
  /** @deprecated Use `Permission` of `dt/cluster`. */ type Permission as Right,
} from "@dt/cluster";
export {
  /** @deprecated Use `TopicAdmin` of `dt/mq/broker`. */ TopicAdmin as TopicDirectory,
} from "@dt/mq/broker";
export {
  /** @deprecated Internal, with no replacement. */ type NodeResponse as NodeAnswer,
  /** @deprecated Internal, with no replacement. */ type RightsBook,
} from "@dt/cluster/internal";

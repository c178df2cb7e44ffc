export { runServer } from "./run-server.ts";
export { ExitCode, describeExitCode } from "./exit-code.ts";
export { formatAddress, parseAddress } from "./address.ts";
export type { HostPort } from "./address.ts";
export { BACKUP_COMMANDS, backupParts } from "./backup/backup-service.ts";
export { BackupDefinition } from "./gen/backup.ts";
export type { BackupEntries, BackupHead, BackupPart } from "./gen/backup.ts";
export { MonitorDefinition } from "./gen/monitor.ts";
export { MONITOR_COMMANDS } from "./http/console/ask-nodes.ts";
export { passwordIn, passwordLogin } from "./security/password-login.ts";
export { nodeJson } from "./http/tree/node-json.ts";
export { parseTxn, txnJson } from "./http/tree/txn-json.ts";
export { CONFIG_GROUP_ID } from "./kv-group.ts";
export type { ServerDeps } from "./start-server.ts";
export { ClusterAdmin } from "./admin/cluster-admin.ts";
export type { AdminStep, BalanceOptions, ClusterAdminOptions } from "./admin/cluster-admin.ts";
export type { ClusterStatus, GroupRow, NodeRow } from "./admin/cluster-picture.ts";
export type { TakeOverPlan } from "./admin/forced-takeover.ts";
export type { GroupHealth } from "./admin/group-outlook.ts";
export { riskOfAbsence, riskOfDeparture } from "./admin/fault-tolerance.ts";
export type { Risk } from "./admin/fault-tolerance.ts";
export { errorCode } from "./admin/error-code.ts";
export { askNodes } from "./admin/node-answers.ts";
export type { NodeResponse } from "./admin/node-answers.ts";
export { GroupAdmin } from "./admin/group-directory.ts";
export type { AdminOptions, GroupChange, NewGroup } from "./admin/group-directory.ts";
export type { ListedGroup } from "./groups/group-entry.ts";
export type { GroupEntry } from "./groups/group-entry.ts";
export { describeUnderReplication } from "./groups/wanted-replicas.ts";
export { describeDifference } from "./replicas/replica-check.ts";
export { groupsIn, keepRestored, placeRestored, restoredValue } from "./groups/restored-groups.ts";
export { forgetWitnesses, isWitnessEntry } from "./witness/witness-entry.ts";
export { GroupRecords } from "./groups/group-records.ts";
export {
  groupEntriesIn,
  isMetadataEntry,
  putGroupEntry,
  recoveredEntry,
  restartedEntry,
} from "./groups/recovered-groups.ts";
export { registerGroupKind } from "./registered-kinds.ts";
export type { GroupKind } from "./registered-kinds.ts";
export type { GroupParts } from "./groups/group-kinds.ts";
export { TopicAdmin } from "./admin/topic-directory.ts";
export type { ListedTopic, NewTopic, TopicChange } from "./admin/topic-directory.ts";
export type { TopicEntry } from "./topics/topic-entry.ts";
export { PARTITION_KIND } from "./kv-group.ts";
export { placeEvenly } from "./groups/placing.ts";
export type { PlacedGroup, Placement, PlacementStrategy } from "./groups/placing.ts";
export { REPORT_COMMANDS } from "./commands.ts";
export { GroupsDefinition } from "./gen/groups.ts";
export type { NodeReport, ReportedGroup } from "./gen/groups.ts";
export { ClusterAcl } from "./rights/cluster-rights.ts";
export type { Question } from "./rights/cluster-rights.ts";
export { PERMISSIONS } from "./rights/rights-entry.ts";
export type { Permission } from "./rights/rights-entry.ts";
export type { CanIReply, RightsBook as AclRules } from "./gen/rights.ts";
export { ServerError, describeExit } from "./server-error.ts";
export type { ConfigProblem, NodeExit, ServerFault } from "./server-error.ts";

// For programs that run a cluster on this machine.
export { prepareCluster, startCluster } from "./cluster/cluster.ts";
export type { ClusterOptions, NodeSettings } from "./cluster/cluster.ts";
export { Cluster } from "./cluster/local-cluster.ts";
export { ClusterNode } from "./cluster/cluster-node.ts";
export { readClusterFile } from "./cluster/cluster-file.ts";
export type { ClusterDescription } from "./cluster/cluster-file.ts";

// Earlier names.
export { CONFIG_GROUP_ID as KV_GROUP_ID } from "./kv-group.ts";
export { GroupAdmin as GroupDirectory } from "./admin/group-directory.ts";
export { TopicAdmin as TopicDirectory } from "./admin/topic-directory.ts";
export { ClusterAcl as ClusterRights } from "./rights/cluster-rights.ts";
export { PERMISSIONS as RIGHT_NAMES } from "./rights/rights-entry.ts";
export type { ClusterStatus as ClusterPicture } from "./admin/cluster-picture.ts";
export type { GroupHealth as GroupOutlook } from "./admin/group-outlook.ts";
export type { GroupParts as GroupMake } from "./groups/group-kinds.ts";
export type { PlacementStrategy as Placing } from "./groups/placing.ts";
export type { NodeResponse as NodeAnswer } from "./admin/node-answers.ts";
export type { Permission as Right } from "./rights/rights-entry.ts";
export type { RightsBook } from "./gen/rights.ts";

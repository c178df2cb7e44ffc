import { ServerError } from "@dt/cluster";
import { isError } from "@dt/codec/internal";
import { KvError } from "@dt/kv";
import { MqError } from "@dt/mq";
import { RaftError } from "@dt/raft";
import { LogError, SnapshotError } from "@dt/raft-log-file";
import { RpcError } from "@dt/rpc";
import { MethodError } from "@dt/service";
import { NO_KEY_VALUE } from "@dt/service/internal";
import { InvalidArgumentError } from "commander";
import { CliError, usageError, type CliFault } from "./cli-error.ts";
import { CallFailure } from "./client/call-failure.ts";
import type { ClusterView } from "./client/cluster-view.ts";
import { CliExit } from "./exit-code.ts";
import { trimKey } from "./kv/trim-key.ts";

/** The exit code and message of a failed command. */
export interface Failure {
  readonly exitCode: CliExit;
  /** The first line has the error code. The last lines say what to do. */
  readonly text: string;
}

/** Formats an error for the user: the code, the current leader, and a hint. `advice` replaces the default hint. `isKv` is set for `dt kv`. */
export function describeFailure(
  error: unknown,
  advice: string | null = null,
  isKv: boolean = false,
): Failure {
  const own = error instanceof ServerError ? asCliError(error) : null;
  if (own !== null) {
    return describeFailure(own);
  }
  if (error instanceof CallFailure) {
    const { cause, view, from, isRead } = error;
    const isOneGroup = nameCall(cause).code === "DT_RAFT_NO_LEADER" && view.leader !== null;
    // The view shows the config group, whose leader has no part in a service's error.
    const isOfService = nameCall(cause).code.startsWith("DT_SERVICE_");
    return describeCall(
      cause,
      isOfService ? undefined : describeView(view, from),
      isRead,
      advice ?? (isOneGroup ? UNAVAILABLE_ADVICE : adviceOnPorts(view)),
      isKv,
    );
  }
  if (isCallError(error)) {
    return describeCall(error, undefined, false, advice, isKv);
  }
  if (error instanceof MethodError) {
    const data = error.data === undefined ? undefined : `data: ${JSON.stringify(error.data)}`;
    const exitCode = error.mayHaveExecuted ? CliExit.outcomeUnknown : CliExit.failed;
    return { exitCode, text: join(error.message, data) };
  }
  if (error instanceof CliError) {
    const hint = (error.code === "DT_CLI_ROLLOUT" ? advice : null) ?? adviceOnCli(error.fault);
    return { exitCode: exitOfCli(error.fault), text: join(error.message, hint) };
  }
  if (error instanceof InvalidArgumentError) {
    return { exitCode: CliExit.usage, text: error.message };
  }
  if (isLocal(error)) {
    const hint = (error.code === "DT_SERVER_GROUP_PENDING" ? advice : null) ?? ADVICE[error.code];
    return { exitCode: CliExit.failed, text: join(error.message, hint) };
  }
  const text = isError(error) ? `${error.name}: ${error.message}` : String(error);
  return { exitCode: CliExit.failed, text: `unexpected error: ${text}` };
}

/** The flags and wording that replace those of the backup and recovery functions. */
const FLAGS: Readonly<Record<string, string>> = {
  "returns the required": "prints the commands for the other nodes, with the required",
  "id returned by": "id printed by",
  "`clusterId`": "--cluster",
  "`members`": "--members",
  "`history`": "--history",
  "`except`": "--except",
  "`groups`": "--group",
};

function asCliError({ fault }: ServerError): CliError | null {
  if (fault.code === "DT_SERVER_ARGUMENT") {
    const flags = Object.entries(FLAGS);
    return usageError(flags.reduce((text, [name, flag]) => text.replace(name, flag), fault.reason));
  }
  return fault.code === "DT_SERVER_BACKUP_FILE"
    ? new CliError({ ...fault, code: "DT_CLI_FILE" })
    : null;
}

function isLocal(error: unknown): error is ServerError | LogError | SnapshotError {
  return (
    error instanceof ServerError || error instanceof LogError || error instanceof SnapshotError
  );
}

/** `cluster` describes the leader immediately after the call, if known. */
function describeCall(
  error: unknown,
  cluster: string | undefined,
  isRead: boolean,
  known: string | null,
  isKv: boolean,
): Failure {
  const { code, message } = nameCall(error);
  const exitCode = exitOfCall(error, code, isRead);
  // A rejection by the store or by a topic is a problem with the command, not with the cluster.
  const isRejection =
    (error instanceof KvError || error instanceof MqError) && !error.mayHaveExecuted;
  const unknown = isKv ? UNKNOWN_KEY_ADVICE : UNKNOWN_ADVICE;
  const usual = adviceOn(error) ?? (isRejection ? undefined : ADVICE_OF_CALLS);
  const advice = exitCode === CliExit.outcomeUnknown ? unknown : usual;
  return { exitCode, text: join(message, cluster, known ?? advice) };
}

/** Whether this is the error of a cluster call. Such errors have `mayHaveExecuted`. */
export function isCallError(error: unknown): error is KvError | MqError | RaftError | RpcError {
  return (
    error instanceof KvError ||
    error instanceof MqError ||
    error instanceof RaftError ||
    error instanceof RpcError
  );
}

/** Returns the hint for a call's error, or null if it depends on the command. */
export function adviceOn(error: unknown): string | null {
  if (
    error instanceof RpcError &&
    error.fault.code === "DT_RPC_CONNECT" &&
    error.fault.mayNeedTls === true
  ) {
    return "if the node uses TLS, pass the CA certificate with --tls-ca or DT_TLS_CA";
  }
  if (error instanceof KvError && error.fault.code === "DT_KV_RELEASE_INVALID") {
    const isSchema = error.fault.violatesSchema === true;
    return `nothing was changed${isSchema ? "; print the schema with dt config schema NAMESPACE" : ""}`;
  }
  if (error instanceof RpcError && error.fault.code === "DT_RPC_REJECTED") {
    return ADVICE[error.fault.reason] ?? null;
  }
  // A node that has rejected the client is running.
  if (
    error instanceof RaftError &&
    ["DT_RAFT_NO_LEADER", "DT_RAFT_LOGIN_REJECTED"].includes(error.code) &&
    isRefusal(error.cause)
  ) {
    return adviceOn(error.cause) ?? ADVICE_OF_CALLS;
  }
  const { code, message } = nameCall(error);
  return code === "DT_RPC_DENIED" && message.includes(NO_KEY_VALUE)
    ? "the node runs a service with denyKeyValue: use dt service call, or pass the --endpoints of another cluster"
    : (ADVICE[code] ?? null);
}

function isRefusal(error: unknown): boolean {
  return (
    error instanceof RpcError && ["DT_RPC_REJECTED", "DT_RPC_REFUSED"].includes(error.fault.code)
  );
}

/** Returns the cluster's code and message, unwrapping a remote error from its RPC error. */
export function nameCall(error: unknown): { readonly code: string; readonly message: string } {
  if (
    error instanceof RpcError &&
    (error.fault.code === "DT_RPC_REMOTE" || error.fault.code === "DT_RPC_REFUSED")
  ) {
    const { remoteCode, remoteMessage } = error.fault;
    const code = remoteCode ?? error.code;
    const message = remoteMessage.startsWith(code) ? remoteMessage : `${code}: ${remoteMessage}`;
    return { code, message: error.method === null ? message : `${message} (${error.method})` };
  }
  if (error instanceof RaftError && error.cause instanceof RpcError) {
    const { code, message, cause } = error;
    return {
      code,
      message: message.includes(cause.message)
        ? message
        : `${message} (${nameCall(cause).message})`,
    };
  }
  if (isCallError(error)) {
    return { code: error.code, message: error.message };
  }
  return { code: "", message: String(error) };
}

function exitOfCall(error: unknown, code: string, isRead: boolean): CliExit {
  if (!isRead && isCallError(error) && error.mayHaveExecuted) {
    return CliExit.outcomeUnknown;
  }
  if (code === "DT_KV_RELEASE_CONFLICT") {
    return CliExit.compareFailed;
  }
  return UNAVAILABLE.has(code) || code === "DT_KV_SETTINGS_LOCAL"
    ? CliExit.unavailable
    : CliExit.failed;
}

function adviceOnCli(fault: CliFault): string | undefined {
  if (fault.code === "DT_CLI_NO_JOB" && fault.isSchedule === true) {
    return "list the schedules: dt mq schedule list TOPIC";
  }
  return fault.code === "DT_CLI_NOT_FOUND"
    ? NOT_FOUND_ADVICE[fault.kind ?? (trimKey(fault.key) === "" ? "root" : "key")]
    : ADVICE[fault.code];
}

function exitOfCli(fault: CliFault): CliExit {
  switch (fault.code) {
    case "DT_CLI_USAGE":
    case "DT_CLI_ENDPOINTS":
    case "DT_CLI_FILE":
    case "DT_CLI_TREE":
    case "DT_CLI_NO_DATA":
      return CliExit.usage;
    case "DT_CLI_NOT_FOUND":
    case "DT_CLI_NO_QUEUE":
    case "DT_CLI_NO_JOB":
      return CliExit.notFound;
    case "DT_CLI_COMPARE_FAILED":
    case "DT_CLI_ROLLBACK":
      return CliExit.compareFailed;
    case "DT_CLI_INTERRUPTED":
      return CliExit.interrupted;
    case "DT_CLI_IMPORT_BROKEN_OFF":
    case "DT_CLI_PRODUCE_BROKEN_OFF":
      if (fault.isInterrupted === true) {
        return CliExit.interrupted;
      }
      return fault.mayBeMore ? CliExit.outcomeUnknown : CliExit.failed;
    default:
      return CliExit.failed;
  }
}

const UNAVAILABLE: ReadonlySet<string> = new Set([
  "DT_RAFT_NO_LEADER",
  "DT_RAFT_NOT_LEADER",
  "DT_RAFT_LOGIN_REJECTED",
  "DT_RAFT_GROUP_STOPPED",
  "DT_RPC_CONNECT",
  "DT_RPC_CONNECT_TIMEOUT",
  "DT_RPC_NOT_CONNECTED",
  "DT_RPC_TIMEOUT",
  "DT_RPC_TLS",
  "DT_RPC_UNAUTHENTICATED",
  "DT_RPC_CERTIFICATE",
  "DT_RPC_LOGIN_LIMIT",
  "DT_RPC_CONNECTION_LOST",
  // Only reached for read-only calls.
  "DT_RAFT_OUTCOME_UNKNOWN",
]);

const UNKNOWN_ADVICE = "the write may have been applied: check its effect before you retry";
const UNKNOWN_KEY_ADVICE =
  "the write may have been applied: read the key before you retry (dt kv get KEY)";
/** The config group has a leader, but the called group does not. */
const UNAVAILABLE_ADVICE = "see which groups are unavailable, and why: dt cluster groups";
const ADVICE_OF_CALLS = "check the cluster: dt cluster status";
const NOT_FOUND_ADVICE = {
  root: "store a value: dt kv put KEY VALUE",
  key: "list the keys: dt kv list",
  namespace: "list the namespaces: dt config list",
  setting: "list the settings: dt config get NAMESPACE",
} as const;

/** Hints by error code. */
const ADVICE: Readonly<Record<string, string>> = {
  DT_RAFT_NO_LEADER:
    "is the cluster running? Start one with dt dev, or set its addresses with --endpoints or DT_ENDPOINTS",
  DT_RAFT_NOT_FOUNDED:
    "start all initial members, or restore all of them: their logs name the missing ones",
  DT_RPC_UNAUTHENTICATED:
    "check the credentials: --user and --password-file (or DT_USER and DT_PASSWORD_FILE), or --token-file",
  DT_RPC_DENIED: "log in as an administrator, or as another user who has this permission",
  DT_RPC_LOGIN_LIMIT: "too many failed logins: check the password, and wait before you retry",
  DT_RPC_TLS:
    "check the trusted CA (--tls-ca) and the expected name (--tls-server-name); both sides need a valid certificate",
  DT_RPC_CERTIFICATE:
    "the node requires a client certificate that it trusts: pass --tls-cert and --tls-key",
  DT_SERVICE_LIMIT: "narrow the query, or retry it when the node's other query has ended",
  DT_SERVICE_SQL:
    "a query can only read: change data with dt service call, or list the tables with SELECT sql FROM sqlite_schema",
  DT_RAFT_NO_SPACE: "free disk space on the leader, then retry",
  DT_RAFT_PROPOSALS_FULL: "the leader is overloaded: retry later",
  DT_RAFT_READS_FULL: "the leader is overloaded: retry later",
  DT_KV_UNKNOWN_COMMAND: "upgrade every node to this version first: see dt cluster status",
  DT_RAFT_ENTRY_UNKNOWN: "upgrade every node to this version first: see dt cluster status",
  DT_KV_DENIED: "check your permissions: dt auth can-i read KEY, or write KEY",
  DT_KV_QUOTA: "delete keys, or ask an administrator to raise the quota: dt auth quota",
  DT_SERVER_RIGHTS_DENIED: "ask for the permission, or log in as one of the users in auth.admins",
  DT_KV_RELEASE_CONFLICT: "review the current state, then retry: dt config diff NAMESPACE",
  DT_KV_RELEASE_UNKNOWN: "list the releases: dt config history NAMESPACE",
  DT_KV_COMPACTED: "list the available revisions: dt kv history -r KEY",
  DT_KV_FUTURE_REVISION: "list the available revisions: dt kv history -r KEY",
  DT_KV_IS_DIRECTORY: "list it with dt kv list KEY, or choose another key",
  DT_KV_NOT_DIRECTORY: "the key holds a value: read it with dt kv get KEY",
  DT_KV_PARENT_IS_VALUE: "a parent key holds a value: delete it first, or choose another key",
  DT_KV_NOT_EMPTY: "delete the directory and its contents: dt kv del --recursive KEY",
  DT_KV_KEY_EMPTY_SEGMENT: "remove double, leading and trailing slashes from the key",
  DT_KV_IS_ROOT: "the root cannot be written or deleted: use a key below it",
  DT_MQ_TOPIC_UNKNOWN:
    "list the topics with dt mq topic list, or create it with dt mq topic create",
  DT_MQ_TOPIC_EXISTS: "inspect it with dt mq topic describe, or change it with dt mq topic alter",
  DT_MQ_PARTITION_UNKNOWN: "list the partitions: dt mq topic describe TOPIC",
  DT_MQ_GROUP_UNKNOWN: "list the consumer groups: dt mq group list",
  DT_MQ_BACKLOG_FULL: "see which queue is behind: dt mq queue list TOPIC",
  DT_MQ_NO_SPACE: ADVICE_OF_CALLS,
  DT_MQ_LEVEL: ADVICE_OF_CALLS,
  DT_CLI_NO_QUEUE: "list the queues: dt mq queue list TOPIC",
  DT_CLI_NO_JOB: "list the queues: dt mq queue list TOPIC; stop a running job: dt mq job abort",
  DT_CLI_IS_DIRECTORY: "list it with dt kv list KEY",
  DT_CLI_COMPARE_FAILED: "read the current value, then retry: dt kv get -o json KEY",
  DT_CLI_ROLLBACK: "check the remaining changes with --dry-run, then rerun the command",
  DT_CLI_IMPORT_BROKEN_OFF:
    "rerun the command when the cluster is available (dt cluster status); importing again is safe",
  DT_CLI_PRODUCE_BROKEN_OFF:
    "send only the remaining messages, to avoid duplicates. To see what is stored: dt mq tail TOPIC",
  DT_CLI_ROLLOUT: "see dt config history NAMESPACE and dt config who NAMESPACE",
  DT_CLI_NO_DATA:
    "pass a directory that contains the file `identity`, such as .dt-data/node-1/data",
  DT_LOG_IN_USE: "stop the node that uses the directory, then retry",
  DT_SNAPSHOT_DAMAGED: "check the data directory: dt log verify DIR",
  DT_CLI_NO_DEV: "start it with dt dev, or pass its directory with --data",
  DT_CLI_CLUSTER_ENDED: "see the log files above for the cause",
  DT_SERVER_NO_NODE: "list the nodes: dt dev status",
  DT_SERVER_NODE_COUNT:
    "start it with its existing number of nodes, or choose another directory with --data",
  DT_SERVER_RUNNING: "use that cluster, stop it first, or choose another directory with --data",
  DT_SERVER_CLUSTER_FILE: "repair the file, or choose another directory with --data",
  DT_SERVER_BACKUP_INCOMPLETE:
    "no file was written. With --data, pass more directories, or accept missing writes with --allow-incomplete. To save the other groups, exclude these with --without",
  DT_SERVER_GROUP_EXISTS: "omit --id to get an unused id, or list the groups: dt cluster groups",
  DT_SERVER_GROUP_UNKNOWN: "list the groups: dt cluster groups",
  DT_SERVER_GROUP_PENDING:
    "see what delays them with dt cluster groups, then rerun the command to resume",
  DT_SERVER_DRAIN_PENDING:
    "see why with dt cluster groups, then rerun the command, or undo it with --end",
  DT_RAFT_WRONG_HISTORY: "stop the nodes that are not part of the recovered cluster, and retry",
  DT_SERVER_QUORUM_NEEDED:
    "start or add other replicas first, free a full disk, or end the drain of another node: see dt cluster groups. A removal always needs the quorum; a drain accepts --no-require-quorum",
  DT_SERVER_NODES_AWAY:
    "start the nodes that are down, and end any drain: dt cluster drain ID --end",
  DT_SERVER_NO_PORT: "choose lower ports with --port",
};

/** Every node has the status command, and a plain RPC server does not. */
function adviceOnPorts({ nodes }: ClusterView): string | null {
  const others = nodes.filter((n) => !n.isReachable && n.reason === "DT_RPC_UNKNOWN_COMMAND");
  return others.length > 0 && others.length === nodes.length
    ? "these addresses belong to an RPC server that is no cluster node: check --endpoints or DT_ENDPOINTS"
    : null;
}

function describeView({ nodes, leader }: ClusterView, from: string): string {
  const reachable = nodes.filter((node) => node.isReachable).length;
  // The leader may not be among the queried nodes, but a follower knows it.
  const named = nodes.map((node) => (node.isReachable ? node.leaderId : 0)).find((id) => id > 0);
  const known = named === undefined ? "none" : `node ${named}`;
  const who = leader === null ? known : `node ${leader.nodeId} at ${leader.address}`;
  const reasons = new Set(nodes.flatMap((node) => (node.isReachable ? [] : [node.reason])));
  const why = reachable === 0 ? `: ${[...reasons].join(", ")}` : "";
  return `leader: ${who}; ${reachable} of ${nodes.length} nodes respond${why} (addresses from ${from})`;
}

function join(...parts: readonly (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined).join("\n  ");
}

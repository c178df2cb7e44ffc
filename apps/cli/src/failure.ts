import { KvError } from "@dt/kv";
import { MqError } from "@dt/mq";
import { RaftError } from "@dt/raft";
import { LogError, SnapshotError } from "@dt/raft-log-file";
import { RpcError } from "@dt/rpc";
import { ServerError } from "@dt/server";
import { InvalidArgumentError } from "commander";
import { CliError, type CliFault } from "./cli-error.ts";
import { CallFailure } from "./client/call-failure.ts";
import type { ClusterView } from "./client/cluster-view.ts";
import { CliExit } from "./exit-code.ts";

/** What a failed command tells its user. */
export interface Failure {
  readonly exitCode: CliExit;
  /** The first line names the code; the last ones say what to do. */
  readonly text: string;
}

/**
 * Turns an error into a message for a person: the code, who leads, and what to do next, which is `advice` where the
 * command knows more than its error.
 */
export function describeFailure(error: unknown, advice: string | null = null): Failure {
  if (error instanceof CallFailure) {
    const { cause, view, from, isRead } = error;
    const isOneGroup = nameCall(cause).code === "DT_RAFT_NO_LEADER" && view.leader !== null;
    return describeCall(
      cause,
      describeView(view, from),
      isRead,
      advice ?? (isOneGroup ? UNAVAILABLE_ADVICE : null),
    );
  }
  if (isCallError(error)) {
    return describeCall(error);
  }
  if (error instanceof CliError) {
    return { exitCode: exitOfCli(error.fault), text: join(error.message, ADVICE[error.code]) };
  }
  if (error instanceof InvalidArgumentError) {
    return { exitCode: CliExit.usage, text: error.message };
  }
  if (isLocal(error)) {
    return { exitCode: CliExit.failed, text: join(error.message, ADVICE[error.code]) };
  }
  const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return { exitCode: CliExit.failed, text: `unexpected error: ${text}` };
}

function isLocal(error: unknown): error is ServerError | LogError | SnapshotError {
  return (
    error instanceof ServerError || error instanceof LogError || error instanceof SnapshotError
  );
}

/** `cluster` says who led right after the call, where that is known. */
function describeCall(
  error: unknown,
  cluster?: string,
  isRead: boolean = false,
  known: string | null = null,
): Failure {
  const { code, message } = nameCall(error);
  const exitCode = exitOfCall(error, code, isRead);
  // What the store refuses is wrong with the command, and not with the cluster.
  const isRejection = error instanceof KvError && !error.mayHaveExecuted;
  const advice =
    exitCode === CliExit.outcomeUnknown
      ? UNKNOWN_ADVICE
      : (ADVICE[code] ?? (isRejection ? undefined : ADVICE_OF_CALLS));
  return { exitCode, text: join(message, cluster, known ?? advice) };
}

/** An error of a call to the cluster, which says whether it may have been carried out. */
export function isCallError(error: unknown): error is KvError | MqError | RaftError | RpcError {
  return (
    error instanceof KvError ||
    error instanceof MqError ||
    error instanceof RaftError ||
    error instanceof RpcError
  );
}

/** What to do about a call's error; null where that depends on the command. */
export function adviceOn(error: unknown): string | null {
  return ADVICE[nameCall(error).code] ?? null;
}

/** The code that the cluster gave, which for a refusal is inside of the error of the connection. */
export function nameCall(error: unknown): { readonly code: string; readonly message: string } {
  if (
    error instanceof RpcError &&
    (error.fault.code === "DT_RPC_REMOTE" || error.fault.code === "DT_RPC_REFUSED")
  ) {
    const { remoteCode, remoteMessage } = error.fault;
    const code = remoteCode ?? error.code;
    return {
      code,
      message: remoteMessage.startsWith(code) ? remoteMessage : `${code}: ${remoteMessage}`,
    };
  }
  if (error instanceof RaftError && error.cause instanceof RpcError) {
    return { code: error.code, message: `${error.message} (${nameCall(error.cause).message})` };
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
  return UNAVAILABLE.has(code) ? CliExit.unavailable : CliExit.failed;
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
      return CliExit.notFound;
    case "DT_CLI_COMPARE_FAILED":
    case "DT_CLI_ROLLBACK":
      return CliExit.compareFailed;
    case "DT_CLI_INTERRUPTED":
      return CliExit.interrupted;
    case "DT_CLI_IMPORT_BROKEN_OFF":
      if (fault.isInterrupted === true) {
        return CliExit.interrupted;
      }
      return fault.mayBeMore ? CliExit.outcomeUnknown : CliExit.failed;
    case "DT_CLI_PRODUCE_BROKEN_OFF":
      return fault.mayBeMore ? CliExit.outcomeUnknown : CliExit.failed;
    default:
      return CliExit.failed;
  }
}

const UNAVAILABLE: ReadonlySet<string> = new Set([
  "DT_RAFT_NO_LEADER",
  "DT_RAFT_NOT_LEADER",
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
  // Of what only reads.
  "DT_RAFT_OUTCOME_UNKNOWN",
]);

const UNKNOWN_ADVICE =
  "the write may have been carried out: read the key before you repeat it (dt kv get KEY)";
/** The cluster itself has a leader, and the group that was asked has none. */
const UNAVAILABLE_ADVICE = "see which groups stand still, and why: dt cluster groups";
const ADVICE_OF_CALLS = "see the state of the cluster: dt cluster status";

/** What to do next, by code. */
const ADVICE: Readonly<Record<string, string>> = {
  DT_RAFT_NO_LEADER:
    "is the cluster running? Start one with dt dev, or name its nodes with --endpoints or DT_ENDPOINTS",
  DT_RPC_UNAUTHENTICATED:
    "see the user and the password: --user and --password-file, or DT_USER and DT_PASSWORD_FILE; or the token: --token-file",
  DT_RPC_LOGIN_LIMIT: "too many logins have failed: wait, and mind the password",
  DT_RPC_TLS:
    "see whose certificates are trusted (--tls-ca), and for which name (--tls-server-name); both sides need a valid one",
  DT_RPC_CERTIFICATE: "the node wants a certificate that it trusts: --tls-cert and --tls-key",
  DT_RAFT_NO_SPACE: "free space on the disk of the leader, then repeat the command",
  DT_RAFT_PROPOSALS_FULL: "the leader has too much to do: repeat the command later",
  DT_RAFT_READS_FULL: "the leader has too much to do: repeat the command later",
  DT_KV_UNKNOWN_COMMAND: "every node has to run this version first: see dt cluster status",
  DT_RAFT_ENTRY_UNKNOWN: "every node has to run this version first: see dt cluster status",
  DT_KV_DENIED: "see what you may do: dt auth can-i write KEY",
  DT_KV_QUOTA: "delete keys, or have an administrator raise the quota: dt auth quota",
  DT_SERVER_RIGHTS_DENIED: "log in as one of auth.admins of the nodes",
  DT_KV_RELEASE_CONFLICT: "see what there is now, and decide again: dt config diff NAMESPACE",
  DT_KV_RELEASE_UNKNOWN: "see which there are: dt config history NAMESPACE",
  DT_KV_COMPACTED: "see which revisions there are: dt kv history -r KEY",
  DT_KV_FUTURE_REVISION: "see which revisions there are: dt kv history -r KEY",
  DT_KV_IS_DIRECTORY: "list it with dt kv list KEY, or choose another key",
  DT_KV_NOT_DIRECTORY: "it is a value: dt kv get KEY",
  DT_KV_PARENT_IS_VALUE:
    "a key above it holds a value: delete that one first, or choose another key",
  DT_KV_NOT_EMPTY: "delete it with everything in it: dt kv del --recursive KEY",
  DT_KV_KEY_EMPTY_SEGMENT: "write the key without double, leading or trailing slashes",
  DT_KV_IS_ROOT: "the root cannot be written or deleted: name a key in it",
  DT_MQ_TOPIC_UNKNOWN:
    "see which topics there are: dt mq topic list; or create it: dt mq topic create",
  DT_MQ_TOPIC_EXISTS: "see what it is: dt mq topic describe; dt mq topic alter changes it",
  DT_CLI_NOT_FOUND: "see which keys there are: dt kv list",
  DT_CLI_IS_DIRECTORY: "list it with dt kv list KEY",
  DT_CLI_COMPARE_FAILED: "read the key, decide again, and repeat: dt kv get -o json KEY",
  DT_CLI_ROLLBACK: "see what is left with --dry-run, and repeat the command",
  DT_CLI_IMPORT_BROKEN_OFF:
    "repeat the command, which stores the same again, when the cluster serves: dt cluster status",
  DT_CLI_PRODUCE_BROKEN_OFF:
    "send only the rest: what is stored would be there twice. See it: dt mq tail TOPIC",
  DT_CLI_NO_DATA: "name directories that hold a file `identity`, such as .dt-data/node-1/data",
  DT_CLI_OTHER_HISTORY:
    "start the node: its leader sends it what it lacks. To go back to what the file holds, make a new cluster of it: dt backup restore",
  DT_LOG_IN_USE: "stop the node that uses the directory, then repeat the command",
  DT_SNAPSHOT_NOT_FOUND: "see which there are: dt snapshot list DIR",
  DT_SNAPSHOT_DAMAGED: "use another one: dt snapshot verify DIR",
  DT_CLI_NO_DEV: "start it: dt dev; or name its directory with --data",
  DT_CLI_CLUSTER_ENDED: "see why in the log files above",
  DT_SERVER_NO_NODE: "see which there are: dt dev status",
  DT_SERVER_NODE_COUNT:
    "start it with the number of nodes that it has, or choose another directory with --data",
  DT_SERVER_RUNNING: "use that cluster, stop it first, or choose another directory with --data",
  DT_SERVER_CLUSTER_FILE: "repair the file, or choose another directory with --data",
  DT_SERVER_GROUP_EXISTS:
    "leave out --id to get a free one, or see which there are: dt cluster groups",
  DT_SERVER_GROUP_UNKNOWN: "see which groups there are: dt cluster groups",
  DT_SERVER_GROUP_PENDING:
    "see what holds them up: dt cluster groups. To repeat the command goes on where this one ended",
  DT_SERVER_NODES_AWAY:
    "start the nodes that are down, and let drained ones lead again: dt cluster drain ID --end",
  DT_SERVER_NO_PORT: "choose lower ports with --port",
};

function describeView({ nodes, leader }: ClusterView, from: string): string {
  const reachable = nodes.filter((node) => node.isReachable).length;
  // A node that follows knows the leader, and not every node was asked.
  const named = nodes.map((node) => (node.isReachable ? node.leaderId : 0)).find((id) => id > 0);
  const known = named === undefined ? "none" : `node ${named}`;
  const who = leader === null ? known : `node ${leader.nodeId} at ${leader.address}`;
  const reasons = new Set(nodes.flatMap((node) => (node.isReachable ? [] : [node.reason])));
  const why = reachable === 0 ? `: ${[...reasons].join(", ")}` : "";
  return `leader: ${who}; ${reachable} of ${nodes.length} nodes answer${why} (addresses from ${from})`;
}

function join(...parts: readonly (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined).join("\n  ");
}

import { CodedError, messageOf, OptionChecker } from "@dt/codec/internal";
import { LogError } from "@dt/raft-log-file";
import { isOutOfSpace } from "@dt/raft-log-file/internal";
import { describeExitCode, ExitCode } from "./exit-code.ts";

/** One error in a configuration. */
export interface ConfigProblem {
  /** The location, such as `cluster.members[1].port`. Empty for the whole document. */
  readonly path: string;
  readonly message: string;
}

/** How a process exited. `code` is null if a signal terminated it. */
export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** The code and details of a `ServerError`. The error reference lists every code and how to handle it. */
export type ServerFault =
  /**
   * The configuration is invalid. `problems` lists every error found.
   * Remedy: Fix the `problems`.
   */
  | {
      readonly code: "DT_SERVER_CONFIG";
      readonly source: string;
      readonly problems: readonly ConfigProblem[];
    }
  /**
   * The node cannot start. Nothing is left open. A server process exits with `exitCode`.
   * Remedy: Fix the `cause`.
   */
  | { readonly code: "DT_SERVER_START"; readonly exitCode: ExitCode; readonly action: string }
  /**
   * A process of a local cluster exited before it was ready.
   * Remedy: Check `lastWords` and the node's log file.
   */
  | {
      readonly code: "DT_SERVER_NODE_EXITED";
      readonly nodeId: number;
      readonly exit: NodeExit;
      readonly logFile: string;
      /** The last lines of its output. */
      readonly lastWords: string;
    }
  /**
   * Launched nodes did not become ready in time.
   * Remedy: Check the log files, or increase the timeout.
   */
  | {
      readonly code: "DT_SERVER_NOT_SERVING";
      readonly timeoutMs: number;
      readonly addresses: readonly string[];
    }
  /**
   * An option is not an integer from 1 to `max`.
   * Remedy: Fix the option.
   */
  | {
      readonly code: "DT_SERVER_OPTION";
      readonly option: string;
      readonly value: number;
      readonly max: number;
      /** Set for an option that is not a number. `value` and `max` are then NaN. */
      readonly expected?: string;
    }
  /**
   * The directory holds a local cluster with a different number of nodes.
   * Remedy: Keep the size, or use another directory.
   */
  | {
      readonly code: "DT_SERVER_NODE_COUNT";
      readonly directory: string;
      readonly found: number;
      readonly wanted: number;
    }
  /**
   * The cluster in the directory is already running.
   * Remedy: Use it, or stop it.
   */
  | { readonly code: "DT_SERVER_RUNNING"; readonly directory: string; readonly address: string }
  /**
   * No node is in this zone.
   * Remedy: Use a zone that the message lists.
   */
  | {
      readonly code: "DT_SERVER_NO_ZONE";
      readonly zone: string;
      readonly known: readonly string[];
    }
  /**
   * The local cluster has no such node.
   * Remedy: Check `cluster.nodes`.
   */
  | {
      readonly code: "DT_SERVER_NO_NODE";
      readonly nodeId: number;
      readonly known: readonly number[];
    }
  /**
   * The file that describes a local cluster is invalid.
   * Remedy: Fix it, or use another directory.
   */
  | { readonly code: "DT_SERVER_CLUSTER_FILE"; readonly file: string }
  /**
   * No port is free at or above the base port.
   * Remedy: Use a lower base port.
   */
  | { readonly code: "DT_SERVER_NO_PORT"; readonly host: string; readonly from: number }
  /**
   * The node cannot call the cluster, because it is stopping or is not a member yet. Nothing was sent.
   * Remedy: Retry, or use another node.
   */
  | { readonly code: "DT_SERVER_NOT_READY"; readonly reason: string }
  /**
   * The group description is invalid. Nothing was changed.
   * Remedy: Fix the `problems`.
   */
  | {
      readonly code: "DT_SERVER_GROUP_INVALID";
      readonly groupId: number;
      readonly problems: readonly string[];
    }
  /**
   * The group id is already in use.
   * Remedy: Use another id, or omit it.
   */
  | { readonly code: "DT_SERVER_GROUP_EXISTS"; readonly groupId: number }
  /**
   * The cluster metadata has no such group.
   * Remedy: Check `GroupAdmin.list`.
   */
  | { readonly code: "DT_SERVER_GROUP_UNKNOWN"; readonly groupId: number }
  /**
   * Groups do not yet have the members that the cluster metadata specifies. Their leaders continue the
   * change.
   * Remedy: Retry the call.
   */
  | {
      readonly code: "DT_SERVER_GROUP_PENDING";
      readonly groups: readonly { readonly groupId: number; readonly reason: string }[];
    }
  /**
   * A drained node still leads groups at the timeout, or has stopped responding. It stays drained.
   * Remedy: Start the other replicas of those groups, and retry.
   */
  | { readonly code: "DT_SERVER_DRAIN_PENDING"; readonly problems: readonly string[] }
  /**
   * Groups would have no quorum without the nodes to be drained, removed or replaced.
   * Remedy: Start or add other replicas of those groups, and retry.
   */
  | { readonly code: "DT_SERVER_QUORUM_NEEDED"; readonly groupIds: readonly number[] }
  /**
   * Another node responds at a member's address, or at the one given for it. The request was not sent.
   * Remedy: Check the id, the address and its DNS record, and retry.
   */
  | {
      readonly code: "DT_SERVER_WRONG_NODE";
      readonly nodeId: number;
      readonly address: string;
      readonly found: number;
    }
  /**
   * Nodes that must respond or lead groups are unreachable or drained. Nothing was changed.
   * Remedy: Start them, or end the drain.
   */
  | {
      readonly code: "DT_SERVER_NODES_AWAY";
      readonly nodes: readonly { readonly nodeId: number; readonly reason: string }[];
    }
  /**
   * A group kind is not registered in this process, or is registered twice.
   * Remedy: Register each kind once on every node.
   */
  | {
      readonly code: "DT_SERVER_GROUP_KIND";
      readonly kind: string;
      readonly known: readonly string[];
    }
  /**
   * The caller lacks the permission for this change. Nothing was changed.
   * Remedy: Ask an administrator.
   */
  | { readonly code: "DT_SERVER_RIGHTS_DENIED"; readonly reason: string }
  /**
   * The change to the ACL is invalid. Nothing was changed.
   * Remedy: Fix the change.
   */
  | { readonly code: "DT_SERVER_RIGHTS_INVALID"; readonly reason: string }
  /**
   * An option of a backup, a restore or a recovery does not fit the data, or a recovery plan is outdated.
   * Nothing was changed.
   * Remedy: Fix the call.
   */
  | { readonly code: "DT_SERVER_ARGUMENT"; readonly reason: string }
  /**
   * A file or directory of a backup cannot be read or written, or is invalid.
   * Remedy: Check the `file` and the `reason`.
   */
  | { readonly code: "DT_SERVER_BACKUP_FILE"; readonly file: string; readonly reason: string }
  /**
   * The state of some `groups` cannot be saved. No file was written.
   * Remedy: Pass their `kinds` or more data directories, accept missing writes with `allowIncomplete`, or exclude them with `without`.
   */
  | {
      readonly code: "DT_SERVER_BACKUP_INCOMPLETE";
      readonly groups: readonly { readonly groupId: number; readonly reason: string }[];
    }
  /**
   * A replica on disk is unreadable, or its incarnation differs from the cluster metadata. Its data is
   * kept.
   * Remedy: Remove the group, or add it to the metadata again.
   */
  | {
      readonly code: "DT_SERVER_GROUP_OTHER";
      readonly groupId: number;
      readonly reason: string;
    };

/** The codes of rejections that change nothing. Other failures can interrupt an operation of several steps. */
const REJECTION = /_(CONFIG|OPTION|NOT_READY|INVALID|DENIED|GROUP_EXISTS|GROUP_UNKNOWN)$/u;

/** The error type of this package. Match on `code`. */
export class ServerError extends CodedError<ServerFault> {
  override readonly name = "ServerError" as const;

  constructor(fault: ServerFault, options?: ErrorOptions) {
    super(fault, describe(fault, options?.cause), !REJECTION.test(fault.code), options);
  }
}

/** `reason` names options in backticks, so that the CLI can name its flags instead. */
export function argumentError(reason: string, options?: ErrorOptions): ServerError {
  return new ServerError({ code: "DT_SERVER_ARGUMENT", reason }, options);
}

/** Throws DT_SERVER_ARGUMENT. */
export const checker: OptionChecker = new OptionChecker((problems) =>
  argumentError(problems.join("; ")),
);

export function fileError(file: string, reason: unknown, cause?: unknown): ServerError {
  const fault = { code: "DT_SERVER_BACKUP_FILE", file, reason: messageOf(reason) } as const;
  return new ServerError(fault, { cause: typeof reason === "string" ? cause : reason });
}

/** Runs one step of node startup. Rejects with DT_SERVER_START, whose cause is the error of the step. */
export async function startStep<T>(
  exitCode: ExitCode,
  action: string,
  run: () => T | Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (cause) {
    throw new ServerError(
      { code: "DT_SERVER_START", exitCode: exitCodeOf(cause, exitCode), action },
      { cause },
    );
  }
}

function exitCodeOf(cause: unknown, ofStep: ExitCode): ExitCode {
  // Files of another node or group mean a wrong data directory, whichever step finds them.
  if (cause instanceof LogError && cause.code === "DT_LOG_FOREIGN_FILE") {
    return ExitCode.dataDirectory;
  }
  // A supervisor does not restart a node with a wrong data directory, but a shortage can end.
  return ofStep === ExitCode.dataDirectory && isShortage(cause) ? ExitCode.resources : ofStep;
}

function isShortage(error: unknown): boolean {
  return isOutOfSpace(error) || (error instanceof Error && isShortage(error.cause));
}

export function describeExit({ code, signal }: NodeExit): string {
  return code === null
    ? `was terminated by ${String(signal)}`
    : `exited with code ${code} (${describeExitCode(code)})`;
}

function describe(fault: ServerFault, cause: unknown): string {
  switch (fault.code) {
    case "DT_SERVER_CONFIG": {
      const lines = fault.problems.map(({ path, message }) =>
        path === "" ? message : `${path}: ${message}`,
      );
      return [`${fault.source} is invalid:`, ...lines].join("\n  ");
    }
    case "DT_SERVER_START":
      return `${fault.action}: ${messageOf(cause)}`;
    case "DT_SERVER_NODE_EXITED":
      return `node ${fault.nodeId} ${describeExit(fault.exit)}, see ${fault.logFile}\n${fault.lastWords}`;
    case "DT_SERVER_NOT_SERVING":
      return `${fault.addresses.join(", ")} not ready after ${fault.timeoutMs} ms`;
    case "DT_SERVER_OPTION":
      return fault.expected === undefined
        ? `${fault.option}: ${fault.value} is not an integer from 1 to ${fault.max}`
        : `${fault.option}: must be ${fault.expected}`;
    case "DT_SERVER_NODE_COUNT":
      return `${fault.directory} holds a cluster of ${fault.found} nodes, not ${fault.wanted}`;
    case "DT_SERVER_RUNNING":
      return `the cluster in ${fault.directory} is already running: a node responds at ${fault.address}`;
    case "DT_SERVER_NO_ZONE":
      return `no node is in zone ${fault.zone}; the zones are: ${fault.known.join(", ") || "none"}`;
    case "DT_SERVER_NO_NODE":
      return `node ${fault.nodeId} does not exist; the nodes are ${fault.known.join(", ")}`;
    case "DT_SERVER_CLUSTER_FILE":
      return `${fault.file} is not a valid cluster file`;
    case "DT_SERVER_NO_PORT":
      return `no free port on ${fault.host} at or above ${fault.from}`;
    case "DT_SERVER_GROUP_INVALID":
      return `group ${fault.groupId}: ${fault.problems.join("; ")}`;
    case "DT_SERVER_GROUP_EXISTS":
      return `group ${fault.groupId} already exists`;
    case "DT_SERVER_GROUP_UNKNOWN":
      return `group ${fault.groupId} does not exist in the cluster metadata`;
    case "DT_SERVER_GROUP_PENDING":
      return `these groups do not have their new members yet: ${fault.groups
        .map(({ groupId, reason }) => `${groupId} (${reason})`)
        .join(", ")}`;
    case "DT_SERVER_DRAIN_PENDING":
      return `the drain has not finished: ${fault.problems.join("; ")}`;
    case "DT_SERVER_WRONG_NODE":
      return `node ${fault.found} responds at ${fault.address}, the address of node ${fault.nodeId}`;
    case "DT_SERVER_QUORUM_NEEDED":
      return `these groups would be left without a quorum: ${fault.groupIds.join(", ")}`;
    case "DT_SERVER_NODES_AWAY":
      return fault.nodes.map(({ nodeId, reason }) => `node ${nodeId}: ${reason}`).join("; ");
    case "DT_SERVER_GROUP_KIND":
      return fault.known.includes(fault.kind)
        ? `group kind ${fault.kind} is already registered`
        : `group kind ${fault.kind} is not registered; the known kinds are ${fault.known.join(", ")}`;
    case "DT_SERVER_BACKUP_FILE":
      return `${fault.file}: ${fault.reason}`;
    case "DT_SERVER_BACKUP_INCOMPLETE":
      return fault.groups.map(({ groupId, reason }) => `group ${groupId}: ${reason}`).join("; ");
    case "DT_SERVER_ARGUMENT":
    case "DT_SERVER_NOT_READY":
    case "DT_SERVER_RIGHTS_DENIED":
    case "DT_SERVER_RIGHTS_INVALID":
      return fault.reason;
    case "DT_SERVER_GROUP_OTHER":
      return `group ${fault.groupId}: ${fault.reason}`;
  }
}

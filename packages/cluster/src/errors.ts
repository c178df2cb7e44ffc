import { messageOf } from "@dt/codec/internal";
import { LogError } from "@dt/raft-log-file";
import { describeExitCode, ExitCode } from "./exit-code.ts";

/** One mistake in a configuration. */
export interface ConfigProblem {
  /** Where, such as `cluster.members[1].port`; empty for the whole document. */
  readonly path: string;
  readonly message: string;
}

/** How a process ended: `code` is null when a signal ended it. */
export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** What went wrong, with the facts that belong to it. The README lists every code with what to do about it. */
export type ServerFault =
  /** A configuration cannot be used; every mistake that was found in it. */
  | {
      readonly code: "DT_SERVER_CONFIG";
      readonly source: string;
      readonly problems: readonly ConfigProblem[];
    }
  /** A node cannot start. `exitCode` is what its process ends with; the cause says why. */
  | { readonly code: "DT_SERVER_START"; readonly exitCode: ExitCode; readonly action: string }
  /** A node that was launched ended instead of serving. */
  | {
      readonly code: "DT_SERVER_NODE_EXITED";
      readonly nodeId: number;
      readonly exit: NodeExit;
      readonly logFile: string;
      /** The last lines that it wrote. */
      readonly lastWords: string;
    }
  /** Nodes that were launched do not serve in time. */
  | {
      readonly code: "DT_SERVER_NOT_SERVING";
      readonly timeoutMs: number;
      readonly addresses: readonly string[];
    }
  /** An option is no integer from 1 to `max`. */
  | {
      readonly code: "DT_SERVER_OPTION";
      readonly option: string;
      readonly value: number;
      readonly max: number;
    }
  /** The directory holds a cluster of another size, and membership is fixed. */
  | {
      readonly code: "DT_SERVER_NODE_COUNT";
      readonly directory: string;
      readonly found: number;
      readonly wanted: number;
    }
  /** The cluster in the directory runs already. */
  | { readonly code: "DT_SERVER_RUNNING"; readonly directory: string; readonly address: string }
  /** A local cluster has no such node. */
  | {
      readonly code: "DT_SERVER_NO_NODE";
      readonly nodeId: number;
      readonly known: readonly number[];
    }
  /** The file that describes a local cluster is invalid. */
  | { readonly code: "DT_SERVER_CLUSTER_FILE"; readonly file: string }
  /** No free port was found. */
  | { readonly code: "DT_SERVER_NO_PORT"; readonly host: string; readonly from: number }
  /** The node cannot call the cluster, because it is stopping or is not a member yet. Nothing was sent. */
  | { readonly code: "DT_SERVER_NOT_READY"; readonly reason: string }
  /** A group that cannot be as it is described. Nothing was changed. */
  | {
      readonly code: "DT_SERVER_GROUP_INVALID";
      readonly groupId: number;
      readonly problems: readonly string[];
    }
  /** Another group has the id. */
  | { readonly code: "DT_SERVER_GROUP_EXISTS"; readonly groupId: number }
  /** The cluster metadata has no such group. */
  | { readonly code: "DT_SERVER_GROUP_UNKNOWN"; readonly groupId: number }
  /** Groups have not reached the members that the cluster metadata names. Their leaders continue the change. */
  | {
      readonly code: "DT_SERVER_GROUP_PENDING";
      readonly groups: readonly { readonly groupId: number; readonly reason: string }[];
    }
  /** Nodes that must respond or lead groups are unreachable or drained. Nothing was changed. */
  | {
      readonly code: "DT_SERVER_NODES_AWAY";
      readonly nodes: readonly { readonly nodeId: number; readonly reason: string }[];
    }
  /** A kind of groups that is not registered in this process, or is twice. */
  | {
      readonly code: "DT_SERVER_GROUP_KIND";
      readonly kind: string;
      readonly known: readonly string[];
    }
  /** The caller lacks the permission for this change. Nothing was changed. */
  | { readonly code: "DT_SERVER_RIGHTS_DENIED"; readonly reason: string }
  /** The change to the ACL is invalid. Nothing was changed. */
  | { readonly code: "DT_SERVER_RIGHTS_INVALID"; readonly reason: string }
  /** A replica on disk is unreadable, or of another incarnation than the cluster metadata names. Its data is kept. */
  | {
      readonly code: "DT_SERVER_GROUP_OTHER";
      readonly groupId: number;
      readonly reason: string;
    };

/** Every error of this package. Match on `code`. */
export class ServerError extends Error {
  override readonly name = "ServerError" as const;
  readonly code: ServerFault["code"];
  readonly fault: ServerFault;

  constructor(fault: ServerFault, options?: ErrorOptions) {
    super(`${fault.code}: ${describe(fault, options?.cause)}`, options);
    this.code = fault.code;
    this.fault = fault;
  }
}

/** Runs one step of the start of a node. Rejects with DT_SERVER_START, whose cause is the error of the step. */
export async function startStep<T>(
  exitCode: ExitCode,
  action: string,
  run: () => T | Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (cause) {
    // Files of another node or group mean a wrong data directory, whichever step finds them.
    const isForeign = cause instanceof LogError && cause.code === "DT_LOG_FOREIGN_FILE";
    throw new ServerError(
      { code: "DT_SERVER_START", exitCode: isForeign ? ExitCode.dataDirectory : exitCode, action },
      { cause },
    );
  }
}

export function describeExit({ code, signal }: NodeExit): string {
  return code === null
    ? `was ended by ${String(signal)}`
    : `ended with code ${code} (${describeExitCode(code)})`;
}

function describe(fault: ServerFault, cause: unknown): string {
  switch (fault.code) {
    case "DT_SERVER_CONFIG": {
      const lines = fault.problems.map(({ path, message }) =>
        path === "" ? message : `${path}: ${message}`,
      );
      return [`${fault.source} cannot be used:`, ...lines].join("\n  ");
    }
    case "DT_SERVER_START":
      return `${fault.action}: ${messageOf(cause)}`;
    case "DT_SERVER_NODE_EXITED":
      return `node ${fault.nodeId} ${describeExit(fault.exit)}, see ${fault.logFile}\n${fault.lastWords}`;
    case "DT_SERVER_NOT_SERVING":
      return `${fault.addresses.join(", ")} do not serve after ${fault.timeoutMs} ms`;
    case "DT_SERVER_OPTION":
      return `${fault.option}: ${fault.value} is not an integer from 1 to ${fault.max}`;
    case "DT_SERVER_NODE_COUNT":
      return `${fault.directory} holds a cluster of ${fault.found} nodes, not of ${fault.wanted}`;
    case "DT_SERVER_RUNNING":
      return `the cluster in ${fault.directory} runs already, a node of it answers at ${fault.address}`;
    case "DT_SERVER_NO_NODE":
      return `there is no node ${fault.nodeId}, only ${fault.known.join(", ")}`;
    case "DT_SERVER_CLUSTER_FILE":
      return `${fault.file} does not describe a cluster`;
    case "DT_SERVER_NO_PORT":
      return `no free port on ${fault.host} from ${fault.from} on`;
    case "DT_SERVER_GROUP_INVALID":
      return `group ${fault.groupId}: ${fault.problems.join("; ")}`;
    case "DT_SERVER_GROUP_EXISTS":
      return `there is a group ${fault.groupId} already`;
    case "DT_SERVER_GROUP_UNKNOWN":
      return `the directory has no group ${fault.groupId}`;
    case "DT_SERVER_GROUP_PENDING":
      return `these groups do not have their new members yet: ${fault.groups
        .map(({ groupId, reason }) => `${groupId} (${reason})`)
        .join(", ")}`;
    case "DT_SERVER_NODES_AWAY":
      return fault.nodes.map(({ nodeId, reason }) => `node ${nodeId}: ${reason}`).join("; ");
    case "DT_SERVER_GROUP_KIND":
      return fault.known.includes(fault.kind)
        ? `the kind ${fault.kind} is registered already`
        : `no kind ${fault.kind} is registered; there is ${fault.known.join(", ")}`;
    case "DT_SERVER_NOT_READY":
    case "DT_SERVER_RIGHTS_DENIED":
    case "DT_SERVER_RIGHTS_INVALID":
      return fault.reason;
    case "DT_SERVER_GROUP_OTHER":
      return `group ${fault.groupId}: ${fault.reason}`;
  }
}

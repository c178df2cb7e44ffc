import { CodedError, messageOf } from "@dt/codec/internal";
import type { TreeProblem } from "@dt/server/internal";

export { messageOf };

/** The code and details of a `CliError`. */
export type CliFault =
  /** Invalid or conflicting arguments. */
  | { readonly code: "DT_CLI_USAGE"; readonly message: string }
  /** `--endpoints`, DT_ENDPOINTS or a local cluster's file has invalid addresses. */
  | { readonly code: "DT_CLI_ENDPOINTS"; readonly from: string; readonly text: string }
  | { readonly code: "DT_CLI_NOT_FOUND"; readonly key: string }
  | { readonly code: "DT_CLI_NO_JOB"; readonly message: string }
  | { readonly code: "DT_CLI_IS_DIRECTORY"; readonly key: string }
  /**
   * The key does not have the expected value or revision. `modRevision` is its actual revision, or
   * 0 if it does not exist.
   */
  | {
      readonly code: "DT_CLI_COMPARE_FAILED";
      readonly key: string;
      readonly modRevision: number;
    }
  /** A file cannot be read or written. */
  | { readonly code: "DT_CLI_FILE"; readonly file: string; readonly reason: string }
  /** A document cannot be stored as keys, or keys cannot be exported as a document. Nothing was written. */
  | {
      readonly code: "DT_CLI_TREE";
      readonly subject: string;
      readonly problems: readonly TreeProblem[];
    }
  /** The store rejected some leaves. The others are stored. */
  | {
      readonly code: "DT_CLI_IMPORT";
      readonly stored: number;
      readonly refused: readonly { readonly key: string; readonly code: string }[];
    }
  /** An import stopped early. `stored` leaves are stored, and possibly more if `mayBeMore` is set. */
  | {
      readonly code: "DT_CLI_IMPORT_BROKEN_OFF";
      readonly stored: number;
      readonly total: number;
      readonly mayBeMore: boolean;
      readonly reason: string;
      /** Interrupted by Ctrl-C or another signal. */
      readonly isInterrupted?: boolean;
    }
  /** Producing stopped early. `stored` messages are stored, and possibly more if `mayBeMore` is set. */
  | {
      readonly code: "DT_CLI_PRODUCE_BROKEN_OFF";
      readonly stored: number;
      /** The stored messages are the first lines of the input, so the caller can resume after them. */
      readonly areFirst: boolean;
      readonly mayBeMore: boolean;
      readonly reason: string;
    }
  /** Keys were modified during a rollback. `done` of `total` writes were applied. */
  | { readonly code: "DT_CLI_ROLLBACK"; readonly done: number; readonly total: number }
  /** An assignment is stored, but the instances do not run it. `instances` describes each one that does not. */
  | {
      readonly code: "DT_CLI_ROLLOUT";
      readonly reason: string;
      readonly instances: readonly string[];
    }
  /** Interrupted at a prompt. */
  | { readonly code: "DT_CLI_INTERRUPTED" }
  /** The directory is not a node's data directory. */
  | { readonly code: "DT_CLI_NO_DATA"; readonly directory: string }
  /** The snapshot belongs to a different history than the node. Nothing was changed. */
  | { readonly code: "DT_CLI_OTHER_HISTORY"; readonly file: string; readonly reason: string }
  /** `dt dev` is not running for the directory. */
  | { readonly code: "DT_CLI_NO_DEV"; readonly directory: string }
  /** All processes of a local cluster have exited. */
  | { readonly code: "DT_CLI_CLUSTER_ENDED" };

/** An error raised by the CLI itself. Match on `code`. */
export class CliError extends CodedError<CliFault> {
  override readonly name = "CliError" as const;

  constructor(fault: CliFault, options?: ErrorOptions) {
    super(fault, describe(fault), true, options);
  }
}

/** Maximum number of problems to list. */
const SHOWN = 20;

function describe(fault: CliFault): string {
  switch (fault.code) {
    case "DT_CLI_USAGE":
    case "DT_CLI_NO_JOB":
      return fault.message;
    case "DT_CLI_ENDPOINTS":
      return `${fault.from} must list addresses such as 127.0.0.1:7001,127.0.0.1:7002, but is "${fault.text}"`;
    case "DT_CLI_NOT_FOUND":
      return `nothing is stored at ${fault.key || "the root"}`;
    case "DT_CLI_IS_DIRECTORY":
      return `${fault.key} is a directory and has no value`;
    case "DT_CLI_COMPARE_FAILED":
      return fault.modRevision === 0
        ? `nothing is stored at ${fault.key}; nothing was changed`
        : `${fault.key} does not match the condition (its revision is ${fault.modRevision}); nothing was changed`;
    case "DT_CLI_FILE":
    case "DT_CLI_OTHER_HISTORY":
      return `${fault.file}: ${fault.reason}`;
    case "DT_CLI_TREE":
      return lines(
        fault.subject,
        fault.problems.map(({ path, message }) => (path === "" ? message : `${path}: ${message}`)),
      );
    case "DT_CLI_IMPORT":
      return lines(
        `${fault.stored} leaves are stored, ${fault.refused.length} were rejected`,
        fault.refused.map(({ key, code }) => `${key}: ${code}`),
      );
    case "DT_CLI_IMPORT_BROKEN_OFF":
      return `${fault.stored} of ${fault.total} leaves are stored${fault.mayBeMore ? ", and possibly more" : ""}: ${fault.reason}`;
    case "DT_CLI_PRODUCE_BROKEN_OFF":
      return `${fault.stored} messages are stored${fault.mayBeMore ? ", and possibly more" : ""}${fault.areFirst ? "" : ", not necessarily the first ones"}: ${fault.reason}`;
    case "DT_CLI_ROLLBACK":
      return `another client modified these keys during the rollback; ${fault.done === 0 ? "nothing was changed" : `${fault.done} of ${fault.total} writes were applied`}`;
    case "DT_CLI_ROLLOUT":
      return fault.instances.length === 0 ? fault.reason : lines(fault.reason, fault.instances);
    case "DT_CLI_INTERRUPTED":
      return "interrupted; nothing was changed";
    case "DT_CLI_NO_DATA":
      return `${fault.directory} is not the data directory of a node`;
    case "DT_CLI_NO_DEV":
      return `dt dev is not running for ${fault.directory}`;
    case "DT_CLI_CLUSTER_ENDED":
      return "all nodes have exited";
  }
}

function lines(head: string, items: readonly string[]): string {
  const more = items.length > SHOWN ? [`... and ${items.length - SHOWN} more`] : [];
  return [`${head}:`, ...items.slice(0, SHOWN), ...more].join("\n  ");
}

export function usageError(message: string): CliError {
  return new CliError({ code: "DT_CLI_USAGE", message });
}

/** DT_CLI_FILE for a failed file operation. */
export function fileError(file: string, cause: unknown): CliError {
  return new CliError({ code: "DT_CLI_FILE", file, reason: messageOf(cause) }, { cause });
}

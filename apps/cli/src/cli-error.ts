import { CodedError, messageOf } from "@dt/codec/internal";
import type { TreeProblem } from "@dt/server/internal";

export { messageOf };

/** The code and details of a `CliError`. */
export type CliFault =
  /**
   * The arguments are invalid or conflict.
   * Remedy: See `--help`.
   */
  | { readonly code: "DT_CLI_USAGE"; readonly message: string }
  /**
   * `--endpoints`, DT_ENDPOINTS or a local cluster's file has invalid addresses.
   * Remedy: Use `host:port,host:port`.
   */
  | { readonly code: "DT_CLI_ENDPOINTS"; readonly from: string; readonly text: string }
  /**
   * The key or namespace does not exist.
   * Remedy: Check `dt kv list` or `dt config list`.
   */
  | {
      readonly code: "DT_CLI_NOT_FOUND";
      readonly key: string;
      readonly kind?: "namespace" | "setting";
    }
  /**
   * The topic has no such work queue.
   * Remedy: Check `dt mq queue list`.
   */
  | { readonly code: "DT_CLI_NO_QUEUE"; readonly message: string }
  /**
   * The job or schedule does not exist, or the job cannot be canceled.
   * Remedy: Check `dt mq queue list` or `dt mq schedule list`.
   */
  | { readonly code: "DT_CLI_NO_JOB"; readonly message: string; readonly isSchedule?: boolean }
  /**
   * The key is a directory and has no value.
   * Remedy: Use `dt kv list KEY`.
   */
  | { readonly code: "DT_CLI_IS_DIRECTORY"; readonly key: string }
  /**
   * The key does not match what `cas` expected. Nothing was changed.
   * Remedy: Read the key, and then retry.
   */
  | {
      readonly code: "DT_CLI_COMPARE_FAILED";
      readonly key: string;
      /** The actual revision, or 0 if the key does not exist. */
      readonly modRevision: number;
    }
  /**
   * A file cannot be read, written or parsed.
   * Remedy: Fix the reported cause.
   */
  | { readonly code: "DT_CLI_FILE"; readonly file: string; readonly reason: string }
  /**
   * The output cannot be written, for example to a full disk. The command may have made its change.
   * Remedy: Fix the reported cause.
   */
  | { readonly code: "DT_CLI_OUTPUT"; readonly reason: string }
  /**
   * A document cannot be stored as keys, or keys cannot be exported as a document. Nothing was written.
   * Remedy: Fix the listed paths.
   */
  | {
      readonly code: "DT_CLI_TREE";
      readonly subject: string;
      readonly problems: readonly TreeProblem[];
    }
  /**
   * The cluster rejected some keys, and stored the others.
   * Remedy: Check the listed codes. A retry is safe.
   */
  | {
      readonly code: "DT_CLI_IMPORT";
      readonly stored: number;
      readonly refused: readonly { readonly key: string; readonly code: string }[];
    }
  /**
   * The import stopped early, after storing the reported number of keys.
   * Remedy: Fix the cause, and retry.
   */
  | {
      readonly code: "DT_CLI_IMPORT_BROKEN_OFF";
      readonly stored: number;
      readonly total: number;
      readonly mayBeMore: boolean;
      readonly reason: string;
      /** Interrupted by Ctrl-C or another signal. */
      readonly isInterrupted?: boolean;
    }
  /**
   * An input line is invalid, a send failed, or the command was interrupted. The reported number of messages was stored. After a failed
   * send, those may not be the first ones.
   * Remedy: Send only the rest. A full retry creates duplicates.
   */
  | {
      readonly code: "DT_CLI_PRODUCE_BROKEN_OFF";
      readonly stored: number;
      /** The stored messages are the first lines of the input, so the caller can resume after them. */
      readonly areFirst: boolean;
      readonly mayBeMore: boolean;
      readonly reason: string;
      /** Interrupted by Ctrl-C or another signal. */
      readonly isInterrupted?: boolean;
    }
  /**
   * Another client changed the keys during a rollback.
   * Remedy: Retry.
   */
  | { readonly code: "DT_CLI_ROLLBACK"; readonly done: number; readonly total: number }
  /**
   * `--wait` or `--rolling` failed: an instance rejected the release or did not load it in time, no
   * instance runs it, or another change replaced it.
   * Remedy: Fix the listed reasons. A failed rolling release has been rolled back. After `--wait` alone, run `dt config rollback`.
   */
  | {
      readonly code: "DT_CLI_ROLLOUT";
      readonly reason: string;
      readonly instances: readonly string[];
    }
  /** You pressed Ctrl-C at a prompt, or before the first message was sent. Nothing was changed. */
  | { readonly code: "DT_CLI_INTERRUPTED" }
  /**
   * The directory is not a node's data directory.
   * Remedy: Pass one such as `.dt-data/node-1/data`.
   */
  | { readonly code: "DT_CLI_NO_DATA"; readonly directory: string }
  /**
   * No `dt dev` is running with this data directory.
   * Remedy: Start it, or pass `--data`.
   */
  | { readonly code: "DT_CLI_NO_DEV"; readonly directory: string }
  /**
   * All processes of a local cluster have exited.
   * Remedy: Check the log files.
   */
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
    case "DT_CLI_NO_QUEUE":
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
      return `${fault.file}: ${fault.reason}`;
    case "DT_CLI_OUTPUT":
      return `cannot write the output: ${fault.reason}`;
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

export function noJob(message: string): CliError {
  return new CliError({ code: "DT_CLI_NO_JOB", message });
}

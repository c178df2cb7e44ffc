import { CodedError, OptionChecker } from "@dt/codec/internal";
import { quote } from "./client/describe-argument.ts";
import type { RejectionCode } from "./rejection.ts";

/** The code and details of a `KvError`. The error reference lists every code and how to handle it. */
export type KvFault =
  /**
   * The store rejected the request and changed nothing. `key` is set for a single-key request. With
   * DT_KV_COMPACTED, `oldestRevision` is the oldest revision in the history.
   */
  | {
      readonly code: RejectionCode;
      readonly reason: string;
      readonly key?: string | undefined;
      readonly oldestRevision?: number | undefined;
    }
  /**
   * The response could not be decoded. A write may have been applied.
   * Remedy: Use compatible client and server versions.
   */
  | { readonly code: "DT_KV_BAD_REPLY" }
  /**
   * `restoreSnapshot` received an invalid snapshot.
   * Remedy: Restore another snapshot.
   */
  | { readonly code: "DT_KV_BAD_SNAPSHOT"; readonly reason: string }
  /**
   * Options are invalid, or the state machine does not belong to the group.
   * Remedy: Fix each item of `fault.problems`.
   */
  | { readonly code: "DT_KV_OPTIONS"; readonly problems: readonly string[] }
  /**
   * This client no longer holds the lock or leads the election. Another client may.
   * Remedy: Stop the protected work, and acquire the lock again.
   */
  | { readonly code: "DT_KV_LOCK_LOST"; readonly key: string }
  /**
   * A release operation conflicted with a concurrent change, found a record that this version
   * cannot read, violated the schema, could not run the schema check, or named an unknown release. Nothing was changed.
   */
  | {
      readonly code:
          /**
           * Another client edited, published or assigned first. `fault.problems` names the author and the
           * keys.
           * Remedy: Call `state()` again, and review the changes.
           */
          | "DT_KV_RELEASE_CONFLICT"
          /**
           * A release record was edited directly or written by a later version.
           * Remedy: Restore the named key with `dt kv rollback`, or delete it.
           */
          | "DT_KV_RELEASE_DAMAGED"
          /**
           * A release would lose a secret or violates the namespace's JSON Schema, or the schema is invalid or exceeds a limit.
           * Remedy: Fix each item of `fault.problems`.
           */
          | "DT_KV_RELEASE_INVALID"
          /**
           * Too many schema checks are pending, or their worker thread failed.
           * Remedy: Retry, or check `cause`.
           */
          | "DT_KV_RELEASE_UNCHECKED"
          /**
           * The release does not exist or is no longer kept.
           * Remedy: Check `history()`.
           */
          | "DT_KV_RELEASE_UNKNOWN";
      readonly problems: readonly string[];
      /** Set if the problems are violations of the namespace's schema. */
      readonly violatesSchema?: boolean;
    }
  /** The local settings file is unusable, the settings fail their schema or a health check, the cluster is unavailable, or a namespace does not exist. */
  | {
      readonly code:
          /**
           * The local settings file is corrupt, unreadable or unwritable, or belongs to another cluster.
           * Remedy: Check the file and the endpoints. The next change rewrites the file.
           */
          | "DT_KV_SETTINGS_FILE"
          /**
           * The stored settings fail validation, or `dt config` cannot export or apply them, or its command fails a health check.
           * Remedy: Fix each item of `fault.problems`.
           */
          | "DT_KV_SETTINGS_INVALID"
          /**
           * The settings could not be loaded from the cluster.
           * Remedy: Check `cause`. A client that has started keeps retrying. Set `file` to start during an outage.
           */
          | "DT_KV_SETTINGS_LOCAL"
          /**
           * A namespace was deleted or never existed.
           * Remedy: Check its name and the `releases` option, or publish it.
           */
          | "DT_KV_SETTINGS_MISSING";
      readonly problems: readonly string[];
    };

/** The error class of this package. Match on `code`. */
export class KvError extends CodedError<KvFault> {
  override readonly name = "KvError" as const;

  constructor(fault: KvFault, options?: ErrorOptions) {
    super(fault, describe(fault), fault.code === "DT_KV_BAD_REPLY", options);
  }
}

/** Throws DT_KV_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new KvError({ code: "DT_KV_OPTIONS", problems }),
  { nullIsDefault: true },
);

function describe(fault: KvFault): string {
  if ("problems" in fault) {
    return fault.problems.join("; ");
  }
  if (fault.code === "DT_KV_LOCK_LOST") {
    return `the lock was lost, and another client may hold it (${quote(fault.key)})`;
  }
  if (!("reason" in fault)) {
    return "the response could not be decoded";
  }
  const { key, oldestRevision } = { key: undefined, oldestRevision: undefined, ...fault };
  const oldest =
    oldestRevision === undefined ? "" : `; the oldest available revision is ${oldestRevision}`;
  const isNamed =
    key === undefined || (fault.code === "DT_KV_DENIED" && fault.reason.endsWith(quote(key)));
  return `${fault.reason}${oldest}${isNamed ? "" : ` (${quote(key)})`}`;
}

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
  /** The response could not be decoded. A write may have been applied. */
  | { readonly code: "DT_KV_BAD_REPLY" }
  /** The snapshot is invalid. The tree is unchanged. */
  | { readonly code: "DT_KV_BAD_SNAPSHOT"; readonly reason: string }
  /** The options are invalid. Each problem includes the option's path. */
  | { readonly code: "DT_KV_OPTIONS"; readonly problems: readonly string[] }
  /** This client no longer holds the lock or leads the election. Another client may. */
  | { readonly code: "DT_KV_LOCK_LOST"; readonly key: string }
  /**
   * A release operation conflicted with a concurrent change, found a record that this version
   * cannot read, violated the schema, could not run the schema check, or named an unknown release. Nothing was changed.
   */
  | {
      readonly code:
        | "DT_KV_RELEASE_CONFLICT"
        | "DT_KV_RELEASE_DAMAGED"
        | "DT_KV_RELEASE_INVALID"
        | "DT_KV_RELEASE_UNCHECKED"
        | "DT_KV_RELEASE_UNKNOWN";
      readonly problems: readonly string[];
    }
  /** The local settings file is unusable, the settings fail their schema, the cluster is unavailable, or a namespace does not exist. */
  | {
      readonly code:
        | "DT_KV_SETTINGS_FILE"
        | "DT_KV_SETTINGS_INVALID"
        | "DT_KV_SETTINGS_LOCAL"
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

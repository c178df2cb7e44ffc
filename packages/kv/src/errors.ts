import { OptionChecker } from "@dt/codec/internal";
import { quote } from "./client/describe-argument.ts";
import type { RejectionCode } from "./rejection.ts";

/** What went wrong, with the facts that belong to it. The README lists every code with what to do about it. */
export type KvFault =
  /**
   * The store refused the request; nothing was changed. `key` is there when the request was about one, `oldestRevision` with
   * DT_KV_COMPACTED: the history begins there.
   */
  | {
      readonly code: RejectionCode;
      readonly reason: string;
      readonly key?: string | undefined;
      readonly oldestRevision?: number | undefined;
    }
  /** The answer makes no sense to this client; a write may have been carried out. */
  | { readonly code: "DT_KV_BAD_REPLY" }
  /** The bytes are no snapshot of a tree; the tree is as it was. */
  | { readonly code: "DT_KV_BAD_SNAPSHOT"; readonly reason: string }
  /** Options are wrong; every problem with its path. */
  | { readonly code: "DT_KV_OPTIONS"; readonly problems: readonly string[] }
  /** This client does not have the lock any more, or lead: another one may. */
  | { readonly code: "DT_KV_LOCK_LOST"; readonly key: string }
  /**
   * Releases: somebody was faster, there is none with this number, or what is stored was not written by this version. Nothing
   * was changed.
   */
  | {
      readonly code: "DT_KV_RELEASE_CONFLICT" | "DT_KV_RELEASE_DAMAGED" | "DT_KV_RELEASE_UNKNOWN";
      readonly problems: readonly string[];
    }
  /** Settings that their schema refuses, that are not those of the server, or whose local file cannot be used. */
  | {
      readonly code: "DT_KV_SETTINGS_FILE" | "DT_KV_SETTINGS_INVALID" | "DT_KV_SETTINGS_LOCAL";
      readonly problems: readonly string[];
    };

/** Every error of this package. Match on `code`. */
export class KvError extends Error {
  override readonly name = "KvError" as const;
  readonly code: KvFault["code"];
  readonly fault: KvFault;
  /** False when the request was certainly not carried out and never will be. */
  readonly mayHaveExecuted: boolean;

  constructor(fault: KvFault, options?: ErrorOptions) {
    super(`${fault.code}: ${describe(fault)}`, options);
    this.code = fault.code;
    this.fault = fault;
    this.mayHaveExecuted = fault.code === "DT_KV_BAD_REPLY";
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
    return `somebody else may have it now (${quote(fault.key)})`;
  }
  if (!("reason" in fault)) {
    return "the reply could not be decoded";
  }
  const { key, oldestRevision } = { key: undefined, oldestRevision: undefined, ...fault };
  const oldest = oldestRevision === undefined ? "" : `; the oldest one is ${oldestRevision}`;
  return `${fault.reason}${oldest}${key === undefined ? "" : ` (${quote(key)})`}`;
}

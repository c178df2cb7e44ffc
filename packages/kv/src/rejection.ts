/**
 * The reasons for rejecting a command. They are negative, so one number can hold either a revision or a rejection.
 * They are results of log entries and appear negated in batch responses, so they must never change.
 */
export const Rejection = {
  keyEmptySegment: -1,
  keyTooLong: -2,
  keyNotUtf8: -3,
  valueTooLarge: -4,
  requestMalformed: -5,
  batchTooLarge: -6,
  unknownCommand: -7,
  isDirectory: -8,
  notDirectory: -9,
  parentIsValue: -10,
  notEmpty: -11,
  isRoot: -12,
  storeFull: -13,
  compacted: -14,
  tooManyWatches: -15,
  denied: -16,
  keyUnknown: -17,
  keyWrittenTwice: -18,
  tooManyOperations: -19,
  answerTooLarge: -20,
  leaseUnknown: -21,
  leaseExists: -22,
  leaseTtl: -23,
  futureRevision: -24,
  quota: -25,
} as const;

export type Rejection = (typeof Rejection)[keyof typeof Rejection];

/** The error codes with which the store rejects a request. */
export type RejectionCode =
  /**
   * The key contains `//` or ends with `/`.
   * Remedy: Fix the key.
   */
  | "DT_KV_KEY_EMPTY_SEGMENT"
  /**
   * The key exceeds 8192 bytes.
   * Remedy: Shorten the key.
   */
  | "DT_KV_KEY_TOO_LONG"
  /**
   * The key is invalid UTF-8 or contains a lone surrogate.
   * Remedy: Fix the key.
   */
  | "DT_KV_KEY_UTF8"
  /**
   * The value is too large.
   * Remedy: Split the value, or store it elsewhere.
   */
  | "DT_KV_VALUE_TOO_LARGE"
  /**
   * An argument has the wrong type or range, or the server cannot decode the request.
   * Remedy: Fix the call.
   */
  | "DT_KV_REQUEST_MALFORMED"
  /**
   * The batch exceeds 1024 keys or 2 MiB.
   * Remedy: Split the batch.
   */
  | "DT_KV_BATCH_TOO_LARGE"
  /**
   * A member is too old for this command.
   * Remedy: Upgrade all members.
   */
  | "DT_KV_UNKNOWN_COMMAND"
  /**
   * The target of a `put` or `cas` is a directory.
   * Remedy: Use another key, or delete the directory.
   */
  | "DT_KV_IS_DIRECTORY"
  /**
   * The target of a `mkdir`, `list`, `listKeys` or `count` is a value.
   * Remedy: Use another key.
   */
  | "DT_KV_NOT_DIRECTORY"
  /**
   * A parent of the key is a value.
   * Remedy: Use another key, or delete that value.
   */
  | "DT_KV_PARENT_IS_VALUE"
  /**
   * The directory to delete is not empty.
   * Remedy: Pass `recursive: true`.
   */
  | "DT_KV_NOT_EMPTY"
  /**
   * The root cannot be deleted.
   * Remedy: Delete its children.
   */
  | "DT_KV_IS_ROOT"
  /**
   * The tree has 10,000,000 nodes, or has reached a size limit.
   * Remedy: Delete keys, or raise the limit.
   */
  | "DT_KV_STORE_FULL"
  /**
   * The revision is older than the history.
   * Remedy: Read the current state, and watch from its revision plus 1.
   */
  | "DT_KV_COMPACTED"
  /**
   * The node already serves `maxWatches` watches.
   * Remedy: Close watches, or watch a directory instead of its keys.
   */
  | "DT_KV_TOO_MANY_WATCHES"
  /**
   * The caller lacks permission for the key.
   * Remedy: Grant the permission.
   */
  | "DT_KV_DENIED"
  /**
   * A transaction's `put` has no value or has `keepLease`, and the key is absent.
   * Remedy: Pass a value, and omit `keepLease`.
   */
  | "DT_KV_KEY_UNKNOWN"
  /**
   * A transaction writes a key more than once.
   * Remedy: Write only the final value.
   */
  | "DT_KV_KEY_WRITTEN_TWICE"
  /**
   * A transaction has too many operations or comparisons, or scans too many keys.
   * Remedy: Split the transaction or the batch.
   */
  | "DT_KV_TOO_MANY_OPERATIONS"
  /**
   * A transaction or a list of leases returns too much data.
   * Remedy: Read less, or read outside the transaction.
   */
  | "DT_KV_ANSWER_TOO_LARGE"
  /**
   * The lease has ended or never existed.
   * Remedy: Grant a new lease.
   */
  | "DT_KV_LEASE_UNKNOWN"
  /**
   * A lease with this id exists.
   * Remedy: Use another id.
   */
  | "DT_KV_LEASE_EXISTS"
  /**
   * The TTL is out of range.
   * Remedy: Fix the TTL.
   */
  | "DT_KV_LEASE_TTL"
  /**
   * The group has not reached the revision.
   * Remedy: Retry later, or use a revision that you have seen.
   */
  | "DT_KV_FUTURE_REVISION"
  /**
   * The write would exceed a directory's quota.
   * Remedy: Delete keys, or raise the quota.
   */
  | "DT_KV_QUOTA";

const CODES: Readonly<Record<Rejection, RejectionCode>> = {
  [Rejection.keyEmptySegment]: "DT_KV_KEY_EMPTY_SEGMENT",
  [Rejection.keyTooLong]: "DT_KV_KEY_TOO_LONG",
  [Rejection.keyNotUtf8]: "DT_KV_KEY_UTF8",
  [Rejection.valueTooLarge]: "DT_KV_VALUE_TOO_LARGE",
  [Rejection.requestMalformed]: "DT_KV_REQUEST_MALFORMED",
  [Rejection.batchTooLarge]: "DT_KV_BATCH_TOO_LARGE",
  [Rejection.unknownCommand]: "DT_KV_UNKNOWN_COMMAND",
  [Rejection.isDirectory]: "DT_KV_IS_DIRECTORY",
  [Rejection.notDirectory]: "DT_KV_NOT_DIRECTORY",
  [Rejection.parentIsValue]: "DT_KV_PARENT_IS_VALUE",
  [Rejection.notEmpty]: "DT_KV_NOT_EMPTY",
  [Rejection.isRoot]: "DT_KV_IS_ROOT",
  [Rejection.storeFull]: "DT_KV_STORE_FULL",
  [Rejection.compacted]: "DT_KV_COMPACTED",
  [Rejection.tooManyWatches]: "DT_KV_TOO_MANY_WATCHES",
  [Rejection.denied]: "DT_KV_DENIED",
  [Rejection.keyUnknown]: "DT_KV_KEY_UNKNOWN",
  [Rejection.keyWrittenTwice]: "DT_KV_KEY_WRITTEN_TWICE",
  [Rejection.tooManyOperations]: "DT_KV_TOO_MANY_OPERATIONS",
  [Rejection.answerTooLarge]: "DT_KV_ANSWER_TOO_LARGE",
  [Rejection.leaseUnknown]: "DT_KV_LEASE_UNKNOWN",
  [Rejection.leaseExists]: "DT_KV_LEASE_EXISTS",
  [Rejection.leaseTtl]: "DT_KV_LEASE_TTL",
  [Rejection.futureRevision]: "DT_KV_FUTURE_REVISION",
  [Rejection.quota]: "DT_KV_QUOTA",
};

const VALUES: readonly Rejection[] = Object.values(Rejection);
const KNOWN_CODES: ReadonlySet<string> = new Set(Object.values(CODES));

export function rejectionCode(rejection: Rejection): RejectionCode {
  return CODES[rejection];
}

export function rejectionWithCode(code: RejectionCode): Rejection {
  return VALUES.find((value) => CODES[value] === code) as Rejection;
}

/** Returns the rejection for a negated wire value. Throws a RangeError for an unknown value from a newer version. */
export function rejectionFromWire(negated: number): Rejection {
  const rejection = VALUES.find((value) => value === -negated);
  if (rejection === undefined) {
    throw new RangeError(`unknown rejection number ${-negated}`);
  }
  return rejection;
}

export function isRejectionCode(code: string): code is RejectionCode {
  return KNOWN_CODES.has(code);
}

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
  | "DT_KV_KEY_EMPTY_SEGMENT"
  | "DT_KV_KEY_TOO_LONG"
  | "DT_KV_KEY_UTF8"
  | "DT_KV_VALUE_TOO_LARGE"
  | "DT_KV_REQUEST_MALFORMED"
  | "DT_KV_BATCH_TOO_LARGE"
  | "DT_KV_UNKNOWN_COMMAND"
  | "DT_KV_IS_DIRECTORY"
  | "DT_KV_NOT_DIRECTORY"
  | "DT_KV_PARENT_IS_VALUE"
  | "DT_KV_NOT_EMPTY"
  | "DT_KV_IS_ROOT"
  | "DT_KV_STORE_FULL"
  | "DT_KV_COMPACTED"
  | "DT_KV_TOO_MANY_WATCHES"
  | "DT_KV_DENIED"
  | "DT_KV_KEY_UNKNOWN"
  | "DT_KV_KEY_WRITTEN_TWICE"
  | "DT_KV_TOO_MANY_OPERATIONS"
  | "DT_KV_ANSWER_TOO_LARGE"
  | "DT_KV_LEASE_UNKNOWN"
  | "DT_KV_LEASE_EXISTS"
  | "DT_KV_LEASE_TTL"
  | "DT_KV_FUTURE_REVISION"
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

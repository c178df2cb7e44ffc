import { MAX_BATCH_BYTES, MAX_BATCH_KEYS } from "./command/write/batch-put.ts";
import {
  MAX_TXN_RESPONSE_BYTES,
  MAX_TXN_ENTRIES,
  MAX_TXN_OPERATIONS,
} from "./command/txn/txn-numbers.ts";
import { Rejection } from "./rejection.ts";
import { MAX_KEY_BYTES } from "./store/byte-key.ts";
import { MAX_TTL_MS, MIN_TTL_MS } from "./store/leases.ts";
import { MAX_NODES } from "./store/tree.ts";
import { MAX_VALUE_BYTES } from "./store/record.ts";

const REASONS: Readonly<Record<Rejection, string>> = {
  [Rejection.keyEmptySegment]:
    "the key has an empty segment; remove the repeated or trailing slash",
  [Rejection.keyTooLong]: `the key is longer than ${MAX_KEY_BYTES} bytes`,
  [Rejection.keyNotUtf8]: "the key is not well-formed UTF-8",
  [Rejection.valueTooLarge]: `the value is larger than ${MAX_VALUE_BYTES} bytes`,
  [Rejection.requestMalformed]: "the request is malformed",
  [Rejection.batchTooLarge]: `the batch exceeds ${MAX_BATCH_KEYS} keys or ${MAX_BATCH_BYTES} bytes`,
  [Rejection.unknownCommand]:
    "this node does not support the command; it may be older than the client",
  [Rejection.isDirectory]: "the key is a directory, which has no value",
  [Rejection.notDirectory]: "the key is a value, not a directory",
  [Rejection.parentIsValue]: "a parent of the key is a value, not a directory",
  [Rejection.notEmpty]: "the directory is not empty; delete it recursively to remove its contents",
  [Rejection.isRoot]: "the root cannot be deleted",
  [Rejection.storeFull]: `the store has reached its memory limit or ${MAX_NODES} nodes; delete keys`,
  [Rejection.compacted]: "the requested revision has been compacted",
  [Rejection.tooManyWatches]: "this node has reached its limit of watches",
  [Rejection.denied]: "permission denied",
  [Rejection.keyUnknown]: "the key does not exist, so its value or lease cannot be kept",
  [Rejection.keyWrittenTwice]: "the transaction writes a key more than once",
  [Rejection.tooManyOperations]: `the transaction exceeds ${MAX_TXN_OPERATIONS} operations or comparisons, or the request scans too many keys`,
  [Rejection.answerTooLarge]: `the response would exceed ${MAX_TXN_RESPONSE_BYTES} bytes, or ${MAX_TXN_ENTRIES} keys in one range`,
  [Rejection.leaseUnknown]: "the lease does not exist; it may have expired",
  [Rejection.leaseExists]: "a lease with this ID already exists",
  [Rejection.leaseTtl]: `the lease TTL must be between ${MIN_TTL_MS} and ${MAX_TTL_MS} ms`,
  [Rejection.futureRevision]: "the requested revision is a future revision",
  [Rejection.quota]: "the write would exceed the quota of a parent directory",
};

/** Returns the human-readable reason for a rejection. */
export function rejectionReason(rejection: Rejection): string {
  return REASONS[rejection];
}

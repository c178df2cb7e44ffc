import { MAX_BATCH_BYTES, MAX_BATCH_KEYS } from "./command/write/batch-put.ts";
import {
  MAX_TXN_ANSWER_BYTES,
  MAX_TXN_ENTRIES,
  MAX_TXN_OPERATIONS,
} from "./command/txn/txn-numbers.ts";
import { Rejection } from "./rejection.ts";
import { MAX_KEY_BYTES } from "./store/byte-key.ts";
import { MAX_TTL_MS, MIN_TTL_MS } from "./store/leases.ts";
import { MAX_NODES } from "./store/tree.ts";
import { MAX_VALUE_BYTES } from "./store/record.ts";

const REASONS: Readonly<Record<Rejection, string>> = {
  [Rejection.keyEmptySegment]: "the key has an empty segment; a slash only separates names",
  [Rejection.keyTooLong]: `the key is longer than ${MAX_KEY_BYTES} bytes`,
  [Rejection.keyNotUtf8]: "the key is not well-formed UTF-8",
  [Rejection.valueTooLarge]: `the value is larger than ${MAX_VALUE_BYTES} bytes`,
  [Rejection.requestMalformed]: "the request is not laid out as its command says",
  [Rejection.batchTooLarge]: `a batch is at most ${MAX_BATCH_KEYS} keys and ${MAX_BATCH_BYTES} bytes`,
  [Rejection.unknownCommand]:
    "this node does not know the command; it may be older than the client",
  [Rejection.isDirectory]: "the key is a directory, which has no value",
  [Rejection.notDirectory]: "the key is a value, not a directory",
  [Rejection.parentIsValue]: "a part of the path is a value, so nothing can be below it",
  [Rejection.notEmpty]: "the directory is not empty; delete it recursively to remove what is in it",
  [Rejection.isRoot]: "the root cannot be deleted",
  [Rejection.storeFull]: `the store holds at most ${MAX_NODES} nodes`,
  [Rejection.compacted]: "the history does not go back to this revision any more",
  [Rejection.tooManyWatches]: "this node serves as many watches as it may",
  [Rejection.denied]: "whoever sends this has no right to do it with this key",
  [Rejection.keyUnknown]: "nothing is under the key that could be kept",
  [Rejection.keyWrittenTwice]: "a transaction writes each key once at most",
  [Rejection.tooManyOperations]: `a transaction has at most ${MAX_TXN_OPERATIONS} operations, and as many comparisons`,
  [Rejection.answerTooLarge]: `the answer would have more than ${MAX_TXN_ANSWER_BYTES} bytes, or ${MAX_TXN_ENTRIES} keys of a range`,
  [Rejection.leaseUnknown]: "there is no such lease; it may have expired",
  [Rejection.leaseExists]: "there is a lease with this id already",
  [Rejection.leaseTtl]: `a lease lives from ${MIN_TTL_MS} to ${MAX_TTL_MS} ms`,
  [Rejection.futureRevision]: "the store has not come to this revision yet",
  [Rejection.quota]: "the quota of a directory above the key is exhausted",
};

/** What a refusal says to people. */
export function rejectionReason(rejection: Rejection): string {
  return REASONS[rejection];
}

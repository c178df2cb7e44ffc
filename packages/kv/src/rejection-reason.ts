import { MAX_BATCH_BYTES, MAX_BATCH_KEYS } from "./command/write/batch-put.ts";
import {
  MAX_TXN_ANSWER_BYTES,
  MAX_TXN_ENTRIES,
  MAX_TXN_OPERATIONS,
} from "./command/txn/txn-numbers.ts";
import { Refusal } from "./rejection.ts";
import { MAX_KEY_BYTES } from "./store/byte-key.ts";
import { MAX_TTL_MS, MIN_TTL_MS } from "./store/leases.ts";
import { MAX_NODES } from "./store/tree.ts";
import { MAX_VALUE_BYTES } from "./store/record.ts";

const REASONS: Readonly<Record<Refusal, string>> = {
  [Refusal.keyEmptySegment]: "the key has an empty segment; a slash only separates names",
  [Refusal.keyTooLong]: `the key is longer than ${MAX_KEY_BYTES} bytes`,
  [Refusal.keyNotUtf8]: "the key is not well-formed UTF-8",
  [Refusal.valueTooLarge]: `the value is larger than ${MAX_VALUE_BYTES} bytes`,
  [Refusal.requestMalformed]: "the request is not laid out as its command says",
  [Refusal.batchTooLarge]: `a batch is at most ${MAX_BATCH_KEYS} keys and ${MAX_BATCH_BYTES} bytes`,
  [Refusal.unknownCommand]: "this node does not know the command; it may be older than the client",
  [Refusal.isDirectory]: "the key is a directory, which has no value",
  [Refusal.notDirectory]: "the key is a value, not a directory",
  [Refusal.parentIsValue]: "a part of the path is a value, so nothing can be below it",
  [Refusal.notEmpty]: "the directory is not empty; delete it recursively to remove what is in it",
  [Refusal.isRoot]: "the root cannot be deleted",
  [Refusal.storeFull]: `the store holds at most ${MAX_NODES} nodes`,
  [Refusal.compacted]: "the history does not go back to this revision any more",
  [Refusal.tooManyWatches]: "this node serves as many watches as it may",
  [Refusal.denied]: "whoever sends this has no right to do it with this key",
  [Refusal.keyUnknown]: "nothing is under the key that could be kept",
  [Refusal.keyWrittenTwice]: "a transaction writes each key once at most",
  [Refusal.tooManyOperations]: `a transaction has at most ${MAX_TXN_OPERATIONS} operations, and as many comparisons`,
  [Refusal.answerTooLarge]: `the answer would have more than ${MAX_TXN_ANSWER_BYTES} bytes, or ${MAX_TXN_ENTRIES} keys of a range`,
  [Refusal.leaseUnknown]: "there is no such lease; it may have expired",
  [Refusal.leaseExists]: "there is a lease with this id already",
  [Refusal.leaseTtl]: `a lease lives from ${MIN_TTL_MS} to ${MAX_TTL_MS} ms`,
  [Refusal.futureRevision]: "the store has not come to this revision yet",
  [Refusal.quota]: "the quota of a directory above the key is exhausted",
};

/** What a refusal says to people. */
export function refusalReason(refusal: Refusal): string {
  return REASONS[refusal];
}

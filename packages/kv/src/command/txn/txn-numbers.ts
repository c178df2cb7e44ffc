/** The numeric codes in an encoded transaction. They are stored in log entries and must never change. */
export const CompareWith = {
  exists: 0,
  version: 1,
  createRevision: 2,
  modRevision: 3,
  lease: 4,
  value: 5,
} as const;
export const Relation = { "=": 0, "!=": 1, "<": 2, ">": 3 } as const;
export const OperationKind = { put: 1, mkdir: 2, delete: 3, get: 4, list: 5, txn: 6 } as const;
export const PutFlag = { previous: 1, ifAbsent: 2, keepLease: 4, keepValue: 8 } as const;
export const DeleteFlag = { recursive: 1, previous: 2 } as const;

/** Whether a transaction was rejected, or else whether its comparisons held. */
export const TxnOutcome = { refused: 0, success: 1, failure: 2 } as const;

/** Maximum operations per transaction, including nested ones. Also the maximum number of comparisons. */
export const MAX_TXN_OPERATIONS = 128;
/** Maximum transactions per batch. */
export const MAX_TXNS = 1024;
/** Maximum size of the response to one request. */
export const MAX_TXN_RESPONSE_BYTES: number = 4 << 20;
/**
 * Maximum work of one request, in the units of store/work.ts: this much, plus `TXN_WORK_PER_NODE` for each node of the
 * tree. Scanning a large tree a few times is allowed, but scanning a range thousands of times is not.
 */
export const MAX_TXN_WORK = 1_000_000;
export const TXN_WORK_PER_NODE = 4;
/** Maximum entries that one list operation returns. */
export const MAX_TXN_ENTRIES = 10_000;

/** What stands for what in the bytes of a transaction: in log entries, so none of them ever changes. */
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

/** What became of a transaction: refused, or whether its comparisons held. */
export const TxnOutcome = { refused: 0, success: 1, failure: 2 } as const;

/** Operations of one transaction, those of nested ones included, and its comparisons, at most. */
export const MAX_TXN_OPERATIONS = 128;
/** Transactions in one batch. */
export const MAX_TXNS = 1024;
/** Bytes that the answers to one request may have. */
export const MAX_TXN_ANSWER_BYTES: number = 4 << 20;
/** Entries that one operation of it reads. */
export const MAX_TXN_ENTRIES = 10_000;

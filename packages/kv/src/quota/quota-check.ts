// Hot path with quotas: per write.
import { Status, type Handler } from "@dt/rpc";
import { Rejection, rejectionCode } from "../rejection.ts";
import type { GroupHandle } from "../server/group-handle.ts";
import { leads } from "../server/disk-space.ts";
import type { KvGuard } from "../server/guard.ts";
import type { QuotaManager } from "./quota-manager.ts";
import { BatchPutWalk } from "../command/write/batch-put.ts";
import { readCas } from "../command/write/cas.ts";
import { KEY_LENGTH_BYTES, keyFieldEnd } from "../command/key-field.ts";
import { readTxns, type OperationFields, type TxnFields } from "../command/txn/txn-fields.ts";
import { OperationKind } from "../command/txn/txn-numbers.ts";
import { keyStart, readKey } from "../store/byte-key.ts";

/** Reports each value that a request stores to the quota manager. A malformed request reports none. */
type WriteSizes = (manager: QuotaManager, body: Buffer, start: number, end: number) => void;

/** The commands that can grow a tree. */
const WRITE_SIZES: Readonly<Record<string, WriteSizes>> = {
  put(manager, body, start, end) {
    const keyEnd = keyFieldEnd(body, start, end);
    if (keyEnd >= 0) {
      const keyFrom = keyStart(body, start + KEY_LENGTH_BYTES, keyEnd);
      manager.plan(readKey(body, keyFrom, keyEnd), end - keyEnd);
    }
  },
  cas(manager, body, start, end) {
    const fields = readCas(body, start, end);
    if (typeof fields !== "number") {
      manager.plan(readKey(body, fields.keyStart, fields.keyEnd), end - fields.expectedEnd);
    }
  },
  batchPut(manager, body, start, end) {
    const walk = new BatchPutWalk(body, start, end);
    for (let left = walk.check() === 0 ? walk.count : 0; left > 0; left--) {
      walk.next();
      const keyFrom = keyStart(body, walk.keyStart, walk.keyEnd);
      manager.plan(readKey(body, keyFrom, walk.keyEnd), walk.valueEnd - walk.valueStart);
    }
  },
  txn(manager, body, start, end) {
    const txns = readTxns(body, start, end, manager.rules);
    if (typeof txns !== "number") {
      txns.forEach((txn) => planTxn(manager, txn));
    }
  },
};

/** The branch that will execute is not known yet, so the puts of both count. */
function planTxn(manager: QuotaManager, { success, failure }: TxnFields): void {
  for (const operation of [...success, ...failure]) {
    planOperation(manager, operation);
  }
}

function planOperation(manager: QuotaManager, operation: OperationFields): void {
  if (operation.kind === OperationKind.put) {
    manager.plan(operation.key, operation.value.end - operation.value.start, false);
  } else if (operation.kind === OperationKind.txn) {
    planTxn(manager, operation.txn);
  }
}

/**
 * Wraps the handler of the command `name` in a quota check. Returns it unchanged if the command cannot grow the tree.
 */
export function withQuota(
  group: GroupHandle,
  guard: KvGuard | null,
  manager: QuotaManager,
  name: string,
  handler: Handler,
): Handler {
  const sizes = WRITE_SIZES[name];
  if (guard === null || sizes === undefined) {
    return handler;
  }
  return (request, body, start, end) => {
    const quotas = guard.quotas(request.groupId);
    if (quotas.length > 0 && leads(group) && manager.begin(quotas)) {
      sizes(manager, body, start, end);
      const { exceeded } = manager;
      if (exceeded !== null && group.isRetry?.() !== true) {
        request.fail(Status.denied, rejectionCode(Rejection.quota), exceeded.describe());
        return;
      }
    }
    handler(request, body, start, end);
  };
}

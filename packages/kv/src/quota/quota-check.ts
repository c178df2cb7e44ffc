// Hot path with quotas: per write.
import { Status, type Handler } from "@dt/rpc";
import { Refusal, refusalCode } from "../rejection.ts";
import type { GroupHandle } from "../server/group-handle.ts";
import { leads } from "../server/disk-space.ts";
import type { KvGuard } from "../server/guard.ts";
import type { QuotaKeeper } from "./quota-manager.ts";
import { BatchPutWalk } from "../command/write/batch-put.ts";
import { readCas } from "../command/write/cas.ts";
import { KEY_LENGTH_BYTES, keyFieldEnd } from "../command/key-field.ts";
import { readTxns, type OperationFields, type TxnFields } from "../command/txn/txn-fields.ts";
import { OperationKind } from "../command/txn/txn-numbers.ts";
import { keyStart, readKey } from "../store/byte-key.ts";

/** Tells the keeper of each value that a body stores. What no handler takes stores none. */
type WriteSizes = (keeper: QuotaKeeper, body: Buffer, start: number, end: number) => void;

/** Of the commands that can make a tree larger. */
const WRITE_SIZES: Readonly<Record<string, WriteSizes>> = {
  put(keeper, body, start, end) {
    const keyEnd = keyFieldEnd(body, start, end);
    if (keyEnd >= 0) {
      const keyFrom = keyStart(body, start + KEY_LENGTH_BYTES, keyEnd);
      keeper.plan(readKey(body, keyFrom, keyEnd), end - keyEnd);
    }
  },
  cas(keeper, body, start, end) {
    const fields = readCas(body, start, end);
    if (typeof fields !== "number") {
      keeper.plan(readKey(body, fields.keyStart, fields.keyEnd), end - fields.expectedEnd);
    }
  },
  batchPut(keeper, body, start, end) {
    const walk = new BatchPutWalk(body, start, end);
    for (let left = walk.check() === 0 ? walk.count : 0; left > 0; left--) {
      walk.next();
      const keyFrom = keyStart(body, walk.keyStart, walk.keyEnd);
      keeper.plan(readKey(body, keyFrom, walk.keyEnd), walk.valueEnd - walk.valueStart);
    }
  },
  txn(keeper, body, start, end) {
    const txns = readTxns(body, start, end, keeper.rules);
    if (typeof txns !== "number") {
      txns.forEach((txn) => planTxn(keeper, txn));
    }
  },
};

/** Which branch is carried out is not known yet: all puts count. */
function planTxn(keeper: QuotaKeeper, { success, failure }: TxnFields): void {
  for (const operation of [...success, ...failure]) {
    planOperation(keeper, operation);
  }
}

function planOperation(keeper: QuotaKeeper, operation: OperationFields): void {
  if (operation.kind === OperationKind.put) {
    keeper.plan(operation.key, operation.value.end - operation.value.start, false);
  } else if (operation.kind === OperationKind.txn) {
    planTxn(keeper, operation.txn);
  }
}

/** The handler of the command `name`, for what the quotas leave room for. It is the handler itself where nothing grows. */
export function limited(
  group: GroupHandle,
  guard: KvGuard | null,
  keeper: QuotaKeeper,
  name: string,
  handler: Handler,
): Handler {
  const sizes = WRITE_SIZES[name];
  if (guard === null || sizes === undefined) {
    return handler;
  }
  return (request, body, start, end) => {
    const quotas = guard.quotas(request.groupId);
    if (quotas.length > 0 && leads(group) && keeper.begin(quotas)) {
      sizes(keeper, body, start, end);
      const { exceeded } = keeper;
      if (exceeded !== null) {
        request.fail(Status.denied, refusalCode(Refusal.quota), exceeded.describe());
        return;
      }
    }
    handler(request, body, start, end);
  };
}

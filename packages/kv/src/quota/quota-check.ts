// Hot path with quotas: per write.
import { Status, type Handler } from "@dt/rpc";
import { Rejection, rejectionCode } from "../rejection.ts";
import type { GroupHandle } from "../server/group-handle.ts";
import { leads } from "../server/limits/disk-space.ts";
import type { KvGuard } from "../server/access/guard.ts";
import type { Write, WriteVisitor } from "../server/write-commands.ts";
import type { QuotaManager } from "./quota-manager.ts";
import { OperationKind } from "../command/txn/txn-numbers.ts";
import { keyStart, readKey } from "../store/byte-key.ts";

/** Reports each value that a request stores to the quota manager. */
function planner(manager: QuotaManager): WriteVisitor {
  return {
    put(body, from, to, valueStart, valueEnd) {
      manager.plan(readKey(body, keyStart(body, from, to), to), valueEnd - valueStart);
    },
    batch(body, walk) {
      const isValid = walk.check() === 0;
      while (isValid && walk.next()) {
        this.put(body, walk.keyStart, walk.keyEnd, walk.valueStart, walk.valueEnd);
      }
    },
    mkdir() {},
    delete() {},
    operation(write) {
      if (write.kind === OperationKind.put) {
        manager.plan(write.key, write.value.end - write.value.start, false);
      }
    },
    grantLease() {},
  };
}

/** Wraps the handler of a write in a quota check. Returns it unchanged if the write stores no values. */
export function withQuota(
  group: GroupHandle,
  guard: KvGuard | null,
  manager: QuotaManager,
  write: Write,
  handler: Handler,
): Handler {
  if (guard === null || write.stores !== "values") {
    return handler;
  }
  const visitor = planner(manager);
  return (request, body, start, end) => {
    const quotas = guard.quotas(request.groupId);
    if (quotas.length > 0 && leads(group) && manager.begin(quotas)) {
      write.visit(visitor, body, start, end, manager.rules);
      const { exceeded } = manager;
      if (exceeded !== null && group.isRetry?.() !== true) {
        request.fail(Status.denied, rejectionCode(Rejection.quota), exceeded.describe());
        return;
      }
    }
    handler(request, body, start, end);
  };
}

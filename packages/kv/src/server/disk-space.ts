// Hot path: per write.
import { failRequest, RaftError } from "@dt/raft";
import type { Handler } from "@dt/rpc";
import { LeaseAction } from "../command/lease.ts";
import { readTxns, type TxnFields } from "../command/txn/txn-fields.ts";
import { OperationKind } from "../command/txn/txn-numbers.ts";
import type { KeyRules } from "../store/key-rules.ts";
import type { GroupHandle } from "./group-handle.ts";

type Grows = (body: Buffer, start: number, end: number, rules: KeyRules) => boolean;

const always: Grows = () => true;

/** Whether a request can grow the store. Unlisted commands never do. */
const GROWS: Readonly<Record<string, Grows>> = {
  put: always,
  cas: always,
  batchPut: always,
  mkdir: always,
  txn: (body, start, end, rules) => {
    const txns = readTxns(body, start, end, rules);
    return typeof txns !== "number" && txns.some(stores);
  },
  lease: (body, start, end) => start < end && body[start] === LeaseAction.grant,
};

/**
 * Wraps the handler of the command `name`. While `hasSpace` returns false, the leader rejects
 * writes that grow the store with DT_RAFT_NO_SPACE, which leaves the remaining space for deletes
 * and other cleanup. Other nodes redirect to the leader.
 */
export function withSpaceCheck(
  group: GroupHandle,
  hasSpace: (() => boolean) | null,
  name: string,
  rules: KeyRules,
  handler: Handler,
): Handler {
  const grows = GROWS[name];
  if (hasSpace === null || grows === undefined) {
    return handler;
  }
  return (request, body, start, end) => {
    if (hasSpace() || !leads(group) || !grows(body, start, end, rules)) {
      handler(request, body, start, end);
    } else {
      failRequest(request, new RaftError({ code: "DT_RAFT_NO_SPACE", taken: false }));
    }
  };
}

/** Only the leader should reject, because other replicas may have stale state. */
export function leads(group: GroupHandle): boolean {
  return (group.status?.().role ?? "leader") === "leader";
}

/** Checks both branches, because the one that will execute is not known yet. */
function stores({ success, failure }: TxnFields): boolean {
  return [...success, ...failure].some(
    (operation) =>
      operation.kind === OperationKind.put ||
      operation.kind === OperationKind.mkdir ||
      (operation.kind === OperationKind.txn && stores(operation.txn)),
  );
}

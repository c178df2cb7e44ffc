// Hot path: per write.
import { failRequest, RaftError } from "@dt/raft";
import type { Handler } from "@dt/rpc";
import { OperationKind } from "../../command/txn/txn-numbers.ts";
import type { KeyRules } from "../../store/key-rules.ts";
import type { GroupHandle } from "../group-handle.ts";
import type { Write, WriteVisitor } from "../write-commands.ts";

/**
 * Wraps the handler of a write. While `hasSpace` returns false, the leader rejects
 * writes that grow the store with DT_RAFT_NO_SPACE, which leaves the remaining space for deletes
 * and other cleanup. Other nodes redirect to the leader.
 */
export function withSpaceCheck(
  group: GroupHandle,
  hasSpace: (() => boolean) | null,
  write: Write,
  rules: KeyRules,
  handler: Handler,
): Handler {
  if (hasSpace === null || write.stores === "nothing") {
    return handler;
  }
  return (request, body, start, end) => {
    if (hasSpace() || !leads(group) || !grows(write, body, start, end, rules)) {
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

function grows(write: Write, body: Buffer, start: number, end: number, rules: KeyRules): boolean {
  let isGrowing = false;
  const grow = (): void => void (isGrowing = true);
  const visitor: WriteVisitor = {
    put: grow,
    batch: grow,
    mkdir: grow,
    delete() {},
    operation: ({ kind }) => void (isGrowing ||= kind !== OperationKind.delete),
    grantLease: grow,
  };
  write.visit(visitor, body, start, end, rules);
  return isGrowing;
}

// Hot path with a guard: per request.
import type { Handler, IncomingRequest } from "@dt/rpc";
import { checkBatchGet, forEachBatchKey } from "../../command/read/batch-get.ts";
import { BatchPutWalk } from "../../command/write/batch-put.ts";
import { readCas } from "../../command/write/cas.ts";
import { deleteKeyStart } from "../../command/write/delete.ts";
import { GET_FLAGS_BYTES } from "../../command/read/get.ts";
import { KEY_LENGTH_BYTES, keyFieldEnd } from "../../command/key-field.ts";
import { readList } from "../../command/read/list.ts";
import { FLAG_STALE } from "../../command/numbers.ts";
import { Rejection } from "../../rejection.ts";
import { keyStart, keyText } from "../../store/byte-key.ts";
import type { KeyRules } from "../../store/key-rules.ts";
import { describeDenial, outdatedPermissions } from "./denial.ts";
import type { KvGuard, KvPermission } from "./guard.ts";
import { rejectRequest } from "../reject.ts";
import { allowsTxns } from "./txn-access.ts";

/**
 * Whether the guard allows everything that a request asks for. A malformed request passes and is
 * rejected by the handler, so both must parse it with the same `rules`.
 */
export type Access = (
  guard: Pick<KvGuard, "allows">,
  request: IncomingRequest,
  body: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
) => boolean;

/** The access check of each command. A batch is allowed or denied as a whole. */
export const ACCESS = {
  put: (guard, request, body, start, end) => {
    const keyEnd = keyFieldEnd(body, start, end);
    const keyFrom = keyStart(body, start + KEY_LENGTH_BYTES, keyEnd);
    return keyEnd < 0 || allows(guard, request, "write", body, keyFrom, keyEnd);
  },
  get: (guard, request, body, start, end) =>
    allows(guard, request, "read", body, keyStart(body, start + GET_FLAGS_BYTES, end), end),
  delete: (guard, request, body, start, end) =>
    allows(guard, request, "write", body, deleteKeyStart(body, start, end), end),
  mkdir: (guard, request, body, start, end) =>
    allows(guard, request, "write", body, keyStart(body, start, end), end),
  /** The response reveals the key's state. Write permission implies read permission. */
  cas: (guard, request, body, start, end) => {
    const fields = readCas(body, start, end);
    return (
      typeof fields === "number" ||
      allows(guard, request, "write", body, fields.keyStart, fields.keyEnd)
    );
  },
  list: (guard, request, body, start, end) => {
    const fields = readList(body, start, end);
    return (
      typeof fields === "number" || guard.allows(request, "read", keyText(fields.directory), false)
    );
  },
  batchPut: (guard, request, body, start, end) => {
    const walk = new BatchPutWalk(body, start, end);
    let isAllowed = true;
    for (let left = walk.check() === 0 ? walk.count : 0; isAllowed && left > 0; left--) {
      walk.next();
      const keyFrom = keyStart(body, walk.keyStart, walk.keyEnd);
      isAllowed = allows(guard, request, "write", body, keyFrom, walk.keyEnd);
    }
    return isAllowed;
  },
  batchGet: (guard, request, body, start, end) => {
    let isAllowed = true;
    if (checkBatchGet(body, start, end) === 0) {
      forEachBatchKey(body, start, (fieldStart, keyEnd) => {
        const keyFrom = keyStart(body, fieldStart, keyEnd);
        isAllowed &&= allows(guard, request, "read", body, keyFrom, keyEnd);
      });
    }
    return isAllowed;
  },
  txn: allowsTxns,
  wholeTree: (guard, request) => guard.allows(request, "write", "", true),
} as const satisfies Readonly<Record<string, Access>>;

/** Wraps a handler in an access check. Returns it unchanged if there is no guard. The body of a read starts with its flags. */
export function guarded(
  guard: KvGuard | null,
  access: Access,
  rules: KeyRules,
  handler: Handler,
  isRead: boolean = false,
): Handler {
  if (guard === null) {
    return handler;
  }
  let reason = "";
  const checks: Pick<KvGuard, "allows"> = {
    allows(request, permission, key, isPrefix) {
      const isAllowed = guard.allows(request, permission, key, isPrefix);
      if (!isAllowed) {
        reason = describeDenial(request.connection.peer.identity, permission, key, isPrefix);
      }
      return isAllowed;
    },
  };
  return (request, body, start, end) => {
    const isStale = isRead && start < end && ((body[start] as number) & FLAG_STALE) !== 0;
    if (guard.isCurrent?.(request, isStale) === false) {
      request.reject(outdatedPermissions());
    } else if (!guard.isOn || access(checks, request, body, start, end, rules)) {
      handler(request, body, start, end);
    } else {
      rejectRequest(request, Rejection.denied, reason);
    }
  };
}

function allows(
  guard: Pick<KvGuard, "allows">,
  request: IncomingRequest,
  permission: KvPermission,
  body: Buffer,
  start: number,
  end: number,
): boolean {
  return guard.allows(request, permission, body.toString("utf8", start, end), false);
}

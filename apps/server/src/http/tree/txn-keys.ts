import type { Txn, TxnOperation, TxnTarget, KvPermission } from "@dt/kv";

/** A permission that a transaction requires. */
export interface RequiredPermission {
  readonly right: KvPermission;
  readonly key: string;
  /** The permission must cover every key with this prefix. */
  readonly isPrefix: boolean;
}

/** Yields the permissions for both branches and for each comparison, whose outcome reveals the key's contents. */
export function* permissionsFor({
  compare = [],
  success = [],
  failure = [],
}: Txn): Generator<RequiredPermission> {
  for (const each of compare) {
    yield target("read", each);
  }
  for (const operation of [...success, ...failure]) {
    yield* permissionsForOperation(operation);
  }
}

function* permissionsForOperation(operation: TxnOperation): Generator<RequiredPermission> {
  switch (operation.op) {
    case "txn":
      yield* permissionsFor(operation);
      break;
    case "list": {
      const { range } = operation;
      yield target("read", "directory" in range ? { key: range.directory } : range);
      break;
    }
    default:
      yield target(operation.op === "get" ? "read" : "write", operation);
  }
}

function target(right: KvPermission, given: TxnTarget): RequiredPermission {
  if ("from" in given) {
    return { right, key: commonBegin(given.from, given.to ?? ""), isPrefix: true };
  }
  return "key" in given
    ? { right, key: given.key, isPrefix: false }
    : { right, key: given.prefix, isPrefix: true };
}

/** Returns the common prefix of all keys in a range. */
function commonBegin(from: string, to: string): string {
  let length = 0;
  while (length < from.length && from[length] === to[length]) {
    length++;
  }
  return from.slice(0, length);
}

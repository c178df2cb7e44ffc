import { failRequest, type RaftError, type ReadWaiter } from "@dt/raft";
import { Status, type Handler, type IncomingRequest } from "@dt/rpc";
import { FLAG_REPLICA, FLAG_STALE } from "../command/numbers.ts";
import { encodeRevision } from "../command/write/put.ts";
import { encodeReadReply, readReadRequest, type ReadFields } from "../command/read/range.ts";
import { Rejection, rejectionCode } from "../rejection.ts";
import { rejectionReason } from "../rejection-reason.ts";
import { keyText } from "../store/byte-key.ts";
import { readPage } from "../store/query/range-page.ts";
import type { Tree } from "../store/tree.ts";
import type { Access } from "./access.ts";
import type { GroupHandle } from "./group-handle.ts";
import type { ResolvedKvServerOptions } from "./options.ts";
import { rejectRequest } from "./reject.ts";
import { allowsSelection } from "./txn-access.ts";

/** Handles reads of keys and ranges at any revision in the history. */
export function rangeHandler(
  group: GroupHandle,
  tree: Tree,
  options: ResolvedKvServerOptions,
): Handler {
  return (request, body, start, end) => {
    const fields = readReadRequest(body, start, end, tree.rules);
    if (typeof fields === "number") {
      rejectRequest(request, fields);
      return;
    }
    const waiter = new WaitingRange(request, tree, fields, options);
    const { flags, revision, minRevision } = fields;
    const isStale = (flags & FLAG_STALE) !== 0;
    // A lagging replica waits for the leader's read index. If it still lacks the revision then, no replica has it.
    if (group.canReadNow() || (isStale && tree.revision >= Math.max(revision, minRevision))) {
      waiter.ready();
    } else {
      group.read(waiter, isStale || (flags & FLAG_REPLICA) !== 0);
    }
  };
}

/** Whether the guard allows reading the whole range. */
export const allowsRange: Access = (guard, request, body, start, end, rules) => {
  const fields = readReadRequest(body, start, end, rules);
  return (
    typeof fields === "number" ||
    allowsSelection(fields.query.selection, "read", (permission, key, isPrefix) =>
      guard.allows(request, permission, keyText(key), isPrefix),
    )
  );
};

class WaitingRange implements ReadWaiter {
  readonly #request: IncomingRequest;
  readonly #tree: Tree;
  readonly #fields: ReadFields;
  readonly #options: ResolvedKvServerOptions;

  constructor(
    request: IncomingRequest,
    tree: Tree,
    fields: ReadFields,
    options: ResolvedKvServerOptions,
  ) {
    this.#request = request;
    this.#tree = tree;
    this.#fields = fields;
    this.#options = options;
  }

  ready(): void {
    const { query, minRevision } = this.#fields;
    const revision = this.#fields.revision || this.#tree.revision;
    const reader = this.#tree.at(revision);
    if (Math.max(revision, minRevision) > this.#tree.revision) {
      rejectRequest(this.#request, Rejection.futureRevision);
    } else if (reader === null) {
      rejectCompacted(this.#request, this.#tree.history.floor - 1);
    } else {
      const { maxListEntries, maxReplyBytes } = this.#options;
      const page = readPage(reader, query, maxListEntries, maxReplyBytes);
      const { isKeysOnly } = query;
      this.#request.reply(encodeReadReply, { revision, page, isKeysOnly });
    }
  }

  fail(error: RaftError): void {
    failRequest(this.#request, error);
  }
}

function rejectCompacted(request: IncomingRequest, oldestRevision: number): void {
  const rejection = Rejection.compacted;
  request.failWith(
    Status.invalid,
    rejectionCode(rejection),
    rejectionReason(rejection),
    encodeRevision,
    oldestRevision,
  );
}

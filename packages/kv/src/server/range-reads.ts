import { failRequest, type RaftError, type ReadWaiter } from "@dt/raft";
import { type Handler, type IncomingRequest } from "@dt/rpc";
import { FLAG_REPLICA, FLAG_STALE } from "../command/numbers.ts";
import { encodeReadReply, readReadRequest, type ReadFields } from "../command/read/range.ts";
import { Rejection } from "../rejection.ts";
import { keyText } from "../store/byte-key.ts";
import { readPage } from "../store/query/range-page.ts";
import type { Tree } from "../store/tree.ts";
import type { TreeReader } from "../store/tree-reader.ts";
import type { Job, Meter } from "../store/work.ts";
import type { Access } from "./access/access.ts";
import type { GroupHandle } from "./group-handle.ts";
import type { ResolvedKvServerOptions } from "./options.ts";
import { serveRead, type Read } from "./read-scheduler.ts";
import { rejectRequest } from "./reject.ts";
import { allowsSelection } from "./access/txn-access.ts";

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

class WaitingRange implements ReadWaiter, Read {
  readonly request: IncomingRequest;
  readonly tree: Tree;
  readonly revision: number;
  readonly #fields: ReadFields;
  readonly #options: ResolvedKvServerOptions;

  constructor(
    request: IncomingRequest,
    tree: Tree,
    fields: ReadFields,
    options: ResolvedKvServerOptions,
  ) {
    this.request = request;
    this.tree = tree;
    this.revision = fields.revision;
    this.#fields = fields;
    this.#options = options;
  }

  ready(): void {
    if (Math.max(this.revision, this.#fields.minRevision) > this.tree.revision) {
      rejectRequest(this.request, Rejection.futureRevision);
    } else {
      serveRead(this);
    }
  }

  *run(view: TreeReader, meter: Meter): Job<void> {
    const { query } = this.#fields;
    const { maxListEntries, maxReplyBytes } = this.#options;
    const page = yield* readPage(view, query, maxListEntries, maxReplyBytes, meter);
    this.request.reply(encodeReadReply, {
      revision: view.revision,
      page,
      isKeysOnly: query.isKeysOnly,
    });
  }

  fail(error: RaftError): void {
    failRequest(this.request, error);
  }
}

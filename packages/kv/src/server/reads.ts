// Hot path: per read. Bench: bench/handlers.bench.ts. No promises.
import { failRequest, type RaftError, type ReadWaiter } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import {
  BATCH_GET_HEADER_BYTES,
  encodeBatchGetReply,
  type BatchGetOutcome,
} from "../command/read/batch-get.ts";
import { KEY_LENGTH_BYTES, keyFieldEnd } from "../command/key-field.ts";
import type { encodeGetReply } from "../command/read/get.ts";
import { encodeCountReply, encodeListReply, type ListFields } from "../command/read/list.ts";
import { Rejection } from "../rejection.ts";
import { checkKey, keyStart, ROOT_KEY, type ByteKey } from "../store/byte-key.ts";
import { ValueNode, type Node } from "../store/node.ts";
import { countSelected, readPage, SortBy } from "../store/query/range-page.ts";
import { Scope } from "../store/query/selection.ts";
import type { TreeReader } from "../store/tree-reader.ts";
import type { Job, Meter } from "../store/work.ts";
import { PREFETCH_KEYS, PREFETCH_MIN_NODES } from "../store/prefetch.ts";
import type { Tree } from "../store/tree.ts";
import type { ResolvedKvServerOptions } from "./options.ts";
import { serveRead, type Read } from "./read-scheduler.ts";
import { rejectRequest } from "./reject.ts";

/** A read that waits until the tree can be read. It keeps no reference to the request buffer. */
abstract class WaitingRead implements ReadWaiter {
  readonly request: IncomingRequest;
  readonly tree: Tree;

  constructor(request: IncomingRequest, tree: Tree) {
    this.request = request;
    this.tree = tree;
  }

  abstract ready(): void;

  fail(error: RaftError): void {
    failRequest(this.request, error);
  }
}

/** A get of a key that existed when the read began. Keeping the node saves a second lookup and a copy of the key. */
export class WaitingGet extends WaitingRead {
  readonly #node: Node;
  readonly #era: number;
  readonly #reply: typeof encodeGetReply;

  constructor(request: IncomingRequest, tree: Tree, node: Node, reply: typeof encodeGetReply) {
    super(request, tree);
    this.#node = node;
    this.#era = tree.era;
    this.#reply = reply;
  }

  ready(): void {
    this.request.reply(this.#reply, this.tree.findAgain(this.#node, this.#era));
  }
}

/** A get of a key that did not exist when the read began. */
export class WaitingSearch extends WaitingRead {
  readonly #key: ByteKey;
  readonly #reply: typeof encodeGetReply;

  constructor(request: IncomingRequest, tree: Tree, key: ByteKey, reply: typeof encodeGetReply) {
    super(request, tree);
    this.#key = key;
    this.#reply = reply;
  }

  ready(): void {
    this.request.reply(this.#reply, this.tree.find(this.#key));
  }
}

/** A read of many keys of the current state, which shares its turn with other reads. */
abstract class ScheduledRead extends WaitingRead implements Read {
  readonly revision = 0;

  ready(): void {
    serveRead(this);
  }

  abstract run(view: TreeReader, meter: Meter): Job<void>;
}

/** Start and end offsets of the prefetched keys. */
const bounds = new Int32Array(2 * PREFETCH_KEYS);

export class WaitingBatchGet extends ScheduledRead {
  readonly #body: Buffer;
  readonly #hasLeases: boolean;
  readonly #options: ResolvedKvServerOptions;

  /** `body` is the validated request body and must not be modified. */
  constructor(
    request: IncomingRequest,
    tree: Tree,
    body: Buffer,
    hasLeases: boolean,
    options: ResolvedKvServerOptions,
  ) {
    super(request, tree);
    this.#body = body;
    this.#hasLeases = hasLeases;
    this.#options = options;
  }

  // oxlint-disable-next-line require-yield -- A batch is small enough for one slice.
  *run(): Job<void> {
    const { maxReplyBytes } = this.#options;
    const outcomes: BatchGetOutcome[] = [];
    const { tree } = this;
    const body = this.#body;
    let bytes = 0;
    for (let at = BATCH_GET_HEADER_BYTES; at < body.length && bytes < maxReplyBytes;) {
      let count = 0;
      for (; count < PREFETCH_KEYS && at < body.length; count++) {
        const keyEnd = keyFieldEnd(body, at, body.length);
        bounds[2 * count] = keyStart(body, at + KEY_LENGTH_BYTES, keyEnd);
        bounds[2 * count + 1] = keyEnd;
        at = keyEnd;
      }
      const ahead = tree.nodeCount < PREFETCH_MIN_NODES ? null : tree.prefetch(body, bounds, count);
      for (let i = 0; i < count && bytes < maxReplyBytes; i++) {
        const start = bounds[2 * i] as number;
        const end = bounds[2 * i + 1] as number;
        const node = tree.findAhead(ahead?.[i] ?? null, body, start, end);
        // An existing key was validated when it was created.
        const rejection = node === null ? checkKey(body, start, end) : 0;
        outcomes.push(rejection === 0 ? node : rejection);
        bytes += node instanceof ValueNode ? node.valueLength : 0;
      }
    }
    const { revision } = this.tree;
    this.request.reply(encodeBatchGetReply, { revision, outcomes, hasLeases: this.#hasLeases });
  }
}

export class WaitingList extends ScheduledRead {
  readonly #fields: ListFields;
  readonly #options: ResolvedKvServerOptions;

  constructor(
    request: IncomingRequest,
    tree: Tree,
    fields: ListFields,
    options: ResolvedKvServerOptions,
  ) {
    super(request, tree);
    this.#fields = fields;
    this.#options = options;
  }

  *run(view: TreeReader, meter: Meter): Job<void> {
    const { directory, hasLeases, isCountOnly, isKeysOnly, isRecursive, limit, startAfter } =
      this.#fields;
    const { revision } = view;
    if (view.find(directory) instanceof ValueNode) {
      rejectRequest(this.request, Rejection.notDirectory);
      return;
    }
    const selection = {
      scope: isRecursive ? Scope.below : Scope.children,
      key: directory,
      end: ROOT_KEY,
    };
    if (isCountOnly) {
      const count = yield* countSelected(view, selection, meter);
      this.request.reply(encodeCountReply, { revision, count });
      return;
    }
    const { maxListEntries, maxReplyBytes } = this.#options;
    const query = {
      selection,
      startAfter,
      limit,
      isKeysOnly,
      sortBy: SortBy.key,
      isDescending: false,
      isCounted: false,
    };
    const page = yield* readPage(view, query, maxListEntries, maxReplyBytes, meter);
    this.request.reply(encodeListReply, { revision, page, isKeysOnly, hasLeases });
  }
}

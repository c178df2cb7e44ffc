import { AsyncLocalStorage } from "node:async_hooks";
import { ByteWriter } from "@dt/codec";
import { encodeBytes } from "@dt/codec/internal";
import { failRequest, RaftError, type ReadWaiter } from "@dt/raft";
import type { Handler, IncomingRequest } from "@dt/rpc";
import {
  writeLeaseInfos,
  encodeRemaining,
  LeaseAction,
  readLease,
  type LeaseFields,
  type LocalLease,
} from "../command/lease.ts";
import { KEY_LENGTH_BYTES } from "../command/key-field.ts";
import { Rejection } from "../rejection.ts";
import { keyText } from "../store/byte-key.ts";
import type { Node } from "../store/node.ts";
import { keyWork, NODE_WORK, sortInSlices, type Job, type Meter } from "../store/work.ts";
import type { Tree } from "../store/tree.ts";
import { describeLeaseDenial, outdatedPermissions } from "./access/denial.ts";
import type { GroupHandle } from "./group-handle.ts";
import type { KvGuard } from "./access/guard.ts";
import { LeaseManager } from "./lease-manager.ts";
import { WriteProposal } from "./proposals.ts";
import { serveRead } from "./read-scheduler.ts";
import { rejectRequest } from "./reject.ts";

type LeaseQuery = Extract<LeaseFields, { readonly ids: readonly bigint[] }>;

/** Whether the caller has the permission for the key of a node. */
type Allows = (node: Node) => boolean;

/** The permissions for a revocation with more keys are checked in slices. */
const MAX_INLINE_KEYS = 1000;
/** Maximum size of the keys in one response. */
const MAX_LISTED_BYTES = 32 << 20;

/**
 * Revoking a lease requires write permission on its keys. A list has only the keys that the caller
 * may read, and their leases. Renewing requires only the ID.
 */
export function leaseHandler(
  group: GroupHandle,
  tree: Tree,
  entryKind: number,
  guard: KvGuard | null,
): Handler {
  const manager = new LeaseManager(group, tree, entryKind);
  const mayWrite = (request: IncomingRequest): Allows | null =>
    guard === null || !guard.isOn
      ? null
      : ({ key }) => guard.allows(request, "write", keyText(key), false);
  /** Returns null if the caller may read every key. */
  const mayRead = (request: IncomingRequest): Allows | null => {
    if (guard === null || !guard.isOn) {
      return null;
    }
    const shows = (key: string): boolean =>
      guard.shows?.(request, key) ?? guard.allows(request, "read", key, false);
    return shows("") ? null : ({ key }) => shows(keyText(key));
  };
  const propose = (request: IncomingRequest, isAllowed: boolean, body: Buffer): void => {
    if (isAllowed) {
      group.propose(entryKind, body, 0, body.length, new WriteProposal(request));
    } else {
      const reason = describeLeaseDenial(request.connection.peer.identity, "write");
      rejectRequest(request, Rejection.denied, reason);
    }
  };
  return (request, body, start, end) => {
    const fields = readLease(body, start, end, tree.rules);
    if (typeof fields === "number") {
      rejectRequest(request, fields);
      return;
    }
    if (fields.action !== LeaseAction.renew && guard?.isCurrent?.(request, false) === false) {
      request.reject(outdatedPermissions());
      return;
    }
    switch (fields.action) {
      case LeaseAction.grant:
      case LeaseAction.revoke: {
        const allows = mayWrite(request);
        const nodes = tree.leases.find(fields.id)?.nodes ?? new Set();
        if (allows === null || nodes.size <= MAX_INLINE_KEYS) {
          propose(request, allows === null || [...nodes].every(allows), body.subarray(start, end));
          break;
        }
        const own = Buffer.from(body.subarray(start, end));
        // The slices run in a shared context, but the entry belongs to this request's session call, if any.
        const finish = AsyncLocalStorage.bind((isAllowed: boolean) =>
          propose(request, isAllowed, own),
        );
        serveRead({
          request,
          tree,
          revision: 0,
          *run(_view, meter) {
            finish(yield* allowsAll(nodes, allows, meter));
          },
        });
        break;
      }
      case LeaseAction.renew:
      case LeaseAction.list:
        if (fields.action === LeaseAction.renew && !group.canReadNow()) {
          manager.extend(fields.ids, performance.now());
        }
        serve(
          group,
          new WaitingLeases(
            request,
            tree,
            fields,
            manager,
            fields.action === LeaseAction.list ? mayRead(request) : null,
          ),
        );
        break;
      default:
        // Only the leader may propose expirations and checkpoints.
        rejectRequest(request, Rejection.requestMalformed);
    }
  };
}

function* allowsAll(nodes: Iterable<Node>, allows: Allows, meter: Meter): Job<boolean> {
  for (const node of nodes) {
    if (!allows(node)) {
      return false;
    }
    if (meter.spend(NODE_WORK + keyWork(node.key))) {
      yield;
    }
  }
  return true;
}

/** Returns the first `limit` nodes that are allowed. */
function* allowed(nodes: Iterable<Node>, allows: Allows, limit: number, meter: Meter): Job<Node[]> {
  const found: Node[] = [];
  for (const node of nodes) {
    if (allows(node) && found.push(node) === limit) {
      break;
    }
    if (meter.spend(NODE_WORK + keyWork(node.key))) {
      yield;
    }
  }
  return found;
}

function serve(group: GroupHandle, waiter: ReadWaiter): void {
  if (group.canReadNow()) {
    waiter.ready();
  } else {
    group.read(waiter);
  }
}

/** Waits until leadership is confirmed, because only the leader's lease deadlines are valid. */
class WaitingLeases implements ReadWaiter {
  readonly #request: IncomingRequest;
  readonly #tree: Tree;
  readonly #fields: LeaseQuery;
  readonly #manager: LeaseManager;
  readonly #mayRead: Allows | null;
  readonly #arrivedMs: number = performance.now();

  constructor(
    request: IncomingRequest,
    tree: Tree,
    fields: LeaseQuery,
    manager: LeaseManager,
    mayRead: Allows | null,
  ) {
    this.#request = request;
    this.#tree = tree;
    this.#fields = fields;
    this.#manager = manager;
    this.#mayRead = mayRead;
  }

  ready(): void {
    const { action, ids } = this.#fields;
    if (action === LeaseAction.renew) {
      this.#manager.renew(ids, this.#arrivedMs, {
        succeed: (remaining) => this.#request.reply(encodeRemaining, remaining),
        fail: (error) => this.fail(error),
      });
    } else {
      const run = (_view: unknown, meter: Meter): Job<void> => this.#list(ids, meter);
      serveRead({ request: this.#request, tree: this.#tree, revision: 0, run });
    }
  }

  fail(error: RaftError): void {
    failRequest(this.#request, error);
  }

  *#list(ids: readonly bigint[], meter: Meter): Job<void> {
    const { isPaused, leases, rules } = this.#tree;
    if (isPaused && ids.length > 0) {
      // Leases have no past versions, so their keys cannot be read during a write. The client retries.
      this.fail(new RaftError({ code: "DT_RAFT_NOT_READY" }));
      return;
    }
    const listed =
      ids.length === 0 ? [...leases.all()] : ids.flatMap((id) => leases.find(id) ?? []);
    // Copy the keys in the first slice, so that they belong to one revision.
    const attached = new Map(
      Array.from(new Set(ids.length === 0 ? [] : listed), (lease) => [lease, [...lease.nodes]]),
    );
    const infos: LocalLease[] = [];
    let bytes = 0;
    for (const lease of listed) {
      const all = attached.get(lease) ?? [];
      let shown = all;
      if (this.#mayRead !== null) {
        // Leases have no owner, so one without keys is only shown to a caller that knows its ID.
        const isAsked = ids.length > 0;
        const readable = yield* allowed(
          isAsked ? all : lease.nodes,
          this.#mayRead,
          isAsked ? Infinity : 1,
          meter,
        );
        if (readable.length === 0 && (!isAsked || all.length > 0)) {
          continue;
        }
        shown = isAsked ? readable : [];
      }
      const nodes = yield* sortInSlices(
        shown,
        (a, b) => rules.compare(a.key, b.key),
        ({ key }) => keyWork(key),
        meter,
      );
      bytes = nodes.reduce((sum, { key }) => sum + KEY_LENGTH_BYTES + key.length, bytes);
      if (bytes > MAX_LISTED_BYTES) {
        rejectRequest(this.#request, Rejection.answerTooLarge);
        return;
      }
      infos.push({ lease, remainingMs: this.#manager.remainingMs(lease), nodes });
      if (meter.spend(NODE_WORK)) {
        yield;
      }
    }
    const writer = new ByteWriter();
    yield* writeLeaseInfos(writer, infos, meter);
    this.#request.reply(encodeBytes, writer.buf.subarray(0, writer.pos));
  }
}

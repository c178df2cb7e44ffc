import { failRequest, type RaftError, type ReadWaiter } from "@dt/raft";
import type { Handler, IncomingRequest } from "@dt/rpc";
import {
  encodeLeaseInfos,
  encodeRemaining,
  LeaseAction,
  readLease,
  type LeaseFields,
  type LocalLease,
} from "../command/lease.ts";
import { Rejection } from "../rejection.ts";
import { keyText } from "../store/byte-key.ts";
import type { Lease } from "../store/leases.ts";
import type { Tree } from "../store/tree.ts";
import type { GroupHandle } from "./group-handle.ts";
import type { KvGuard, KvPermission } from "./guard.ts";
import { LeaseManager } from "./lease-manager.ts";
import { WriteProposal } from "./proposals.ts";
import { rejectRequest } from "./reject.ts";

type LeaseQuery = Extract<LeaseFields, { readonly ids: readonly bigint[] }>;

/**
 * Revoking a lease requires write permission on its keys, and listing them requires read
 * permission. Renewing requires only the ID.
 */
export function leaseHandler(
  group: GroupHandle,
  tree: Tree,
  entryKind: number,
  guard: KvGuard | null,
): Handler {
  const manager = new LeaseManager(group, tree, entryKind);
  const allows = (
    request: IncomingRequest,
    permission: KvPermission,
    lease: Lease | null,
  ): boolean =>
    guard === null ||
    !guard.isOn ||
    [...(lease?.nodes ?? [])].every(({ key }) =>
      guard.allows(request, permission, keyText(key), false),
    );
  return (request, body, start, end) => {
    const fields = readLease(body, start, end, tree.rules);
    if (typeof fields === "number") {
      rejectRequest(request, fields);
      return;
    }
    switch (fields.action) {
      case LeaseAction.grant:
      case LeaseAction.revoke:
        if (allows(request, "write", tree.leases.find(fields.id))) {
          group.propose(entryKind, body, start, end, new WriteProposal(request));
        } else {
          rejectRequest(request, Rejection.denied);
        }
        break;
      case LeaseAction.renew:
      case LeaseAction.list:
        serve(
          group,
          new WaitingLeases(request, tree, fields, manager, (lease) =>
            allows(request, "read", lease),
          ),
        );
        break;
      default:
        // Only the leader may propose expirations and checkpoints.
        rejectRequest(request, Rejection.requestMalformed);
    }
  };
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
  readonly #mayRead: (lease: Lease) => boolean;
  readonly #arrivedMs: number = performance.now();

  constructor(
    request: IncomingRequest,
    tree: Tree,
    fields: LeaseQuery,
    manager: LeaseManager,
    mayRead: (lease: Lease) => boolean,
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
      this.#request.reply(encodeLeaseInfos, ids.length === 0 ? this.#all() : this.#some(ids));
    }
  }

  fail(error: RaftError): void {
    failRequest(this.#request, error);
  }

  #all(): readonly LocalLease[] {
    return Array.from(this.#tree.leases.all(), (lease) => this.#describe(lease, false));
  }

  #some(ids: readonly bigint[]): readonly LocalLease[] {
    const leases = ids.flatMap((id) => this.#tree.leases.find(id) ?? []);
    return leases.map((lease) => this.#describe(lease, this.#mayRead(lease)));
  }

  #describe(lease: Lease, hasKeys: boolean): LocalLease {
    const { rules } = this.#tree;
    const nodes = hasKeys ? [...lease.nodes].toSorted((a, b) => rules.compare(a.key, b.key)) : [];
    return { lease, remainingMs: this.#manager.remainingMs(lease), nodes };
  }
}

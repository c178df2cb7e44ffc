import { LeaseAction, readLease, type LeaseNote } from "../command/lease.ts";
import { Rejection } from "../rejection.ts";
import { Lease } from "../store/leases.ts";
import type { Tree } from "../store/tree.ts";

/**
 * Carries out an entry about leases. Returns the revision of what it deleted, 0 for nothing, or a Refusal. `term` is that of
 * the entry.
 */
export function writeLease(
  tree: Tree,
  buf: Buffer,
  start: number,
  end: number,
  timestampMs: number,
  term: number,
): number {
  const fields = readLease(buf, start, end, tree.rules);
  if (typeof fields === "number") {
    return fields;
  }
  const { leases } = tree;
  switch (fields.action) {
    case LeaseAction.grant:
      if (leases.find(fields.id) !== null) {
        return Rejection.leaseExists;
      }
      leases.add(new Lease(fields.id, fields.ttlMs, ++leases.generation));
      return 0;
    case LeaseAction.revoke: {
      const lease = leases.find(fields.id);
      return lease === null ? Rejection.leaseUnknown : tree.endLease(lease, timestampMs);
    }
    case LeaseAction.expire:
      return Math.max(
        0,
        ...seen(tree, fields.notes, fields.term, term).map((lease) =>
          tree.endLease(lease, timestampMs),
        ),
      );
    case LeaseAction.note: {
      const left = new Map(fields.notes.map(({ id, remainingMs }) => [id, remainingMs]));
      for (const lease of seen(tree, fields.notes, fields.term, term)) {
        lease.remainingMs = Math.min(lease.ttlMs, left.get(lease.id) ?? lease.ttlMs);
        lease.generation = ++leases.generation;
      }
      return 0;
    }
    default:
      return Rejection.requestMalformed;
  }
}

/** The leases that are as their leader saw them; none when it does not lead any more, whatever it has decided. */
function seen(tree: Tree, notes: readonly LeaseNote[], seenTerm: number, term: number): Lease[] {
  return seenTerm === term
    ? notes.flatMap(({ id, generation }) => {
        const lease = tree.leases.find(id);
        return lease?.generation === generation ? [lease] : [];
      })
    : [];
}

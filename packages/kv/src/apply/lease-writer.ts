import { LeaseAction, readLease, type LeaseNote } from "../command/lease.ts";
import { LONG_LEASE_LEVEL } from "../command/numbers.ts";
import { Rejection } from "../rejection.ts";
import { Lease, MAX_TTL_MS } from "../store/leases.ts";
import type { Tree } from "../store/tree.ts";
import type { Job } from "../store/work.ts";

/**
 * Applies a lease entry. Returns the revision of the deletion, 0 if nothing was deleted, or a
 * Rejection. `term` is the entry's term.
 */
export function* writeLease(
  tree: Tree,
  buf: Buffer,
  start: number,
  end: number,
  timestampMs: number,
  level: number,
  term: number,
): Job<number> {
  const fields = readLease(buf, start, end, tree.rules);
  tree.slice.spend((end - start) >> 2);
  if (typeof fields === "number") {
    return fields;
  }
  const { leases } = tree;
  switch (fields.action) {
    case LeaseAction.grant:
      if (fields.ttlMs > MAX_TTL_MS && level < LONG_LEASE_LEVEL) {
        return Rejection.leaseTtl;
      }
      if (leases.find(fields.id) !== null) {
        return Rejection.leaseExists;
      }
      leases.add(new Lease(fields.id, fields.ttlMs, ++leases.generation));
      return 0;
    case LeaseAction.revoke: {
      const lease = leases.find(fields.id);
      return lease === null ? Rejection.leaseUnknown : yield* tree.endLease(lease, timestampMs);
    }
    case LeaseAction.expire: {
      let revision = 0;
      for (const lease of seen(tree, fields.notes, fields.term, term)) {
        revision = Math.max(revision, yield* tree.endLease(lease, timestampMs));
      }
      return revision;
    }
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

/**
 * Returns the leases that are unchanged since the leader observed them. Returns none if the term
 * has changed since then.
 */
function seen(tree: Tree, notes: readonly LeaseNote[], seenTerm: number, term: number): Lease[] {
  return seenTerm === term
    ? notes.flatMap(({ id, generation }) => {
        const lease = tree.leases.find(id);
        return lease?.generation === generation ? [lease] : [];
      })
    : [];
}

// etcd's numbers are signed 64-bit integers. The store's revisions end at 2^53 - 1, and its lease IDs are unsigned.

/** Returns 0 for a negative revision. One that the store cannot represent is still in the future. */
export function toRevision(text: string = "0"): number {
  return Math.min(Math.max(0, Number(text)), Number.MAX_SAFE_INTEGER);
}

export function toLeaseId(text: string = "0"): bigint {
  return BigInt.asUintN(64, BigInt(text));
}

export function fromLeaseId(id: bigint): string {
  return String(BigInt.asIntN(64, id));
}

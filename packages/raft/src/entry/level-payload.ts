/**
 * The highest feature level that this version supports. Everything that replicas must do identically belongs to a
 * level, such as entry types, their meaning and the snapshot format. Read CONTRIBUTING.md before you raise it.
 *
 * - 0: the first release, which has no feature levels
 * - 1: sessions age by the differences between entry timestamps. `dt/kv` adds cluster metadata in
 *   entries and snapshots, history, transactions, leases, and values above 1 MiB.
 * - 2: `dt/kv` limits the keys that one request of transactions scans, and its flat stores accept leases of more than 366
 *   days. `dt/mq` adds compacted topics, retries of dead letters and the deletion of committed offsets. It extends the entries
 *   and snapshots of work queues with ranges of delayed jobs, lease states, cancellations and counters.
 * - 3: the additions since release 2cc2ba62, which docs/operations/upgrade.md lists.
 * - 4: the additions since release b04252e8, which that page lists too.
 * - 5: the additions since release cddabb38. State machines act on the start of a new history; see core/history.ts.
 * - 6: the additions since release 715ebb5a. A new history keeps the revisions of a flat store below 10^14.
 *   The snapshots of partitions must stay as at level 5, because backups label them so.
 */
export const KNOWN_LEVEL = 6;
/** The feature level that witnesses require. Older members assume that every voter has a log. */
export const WITNESS_LEVEL = 1;

/** The payload of a LEVEL entry. All replicas use feature level `level` from that entry on. */
export interface LevelPayload {
  readonly level: number;
  /** The software version that wrote the entry. It tells operators which version supports the level. */
  readonly version: string;
}

/** Big-endian: u32 level, then the version as UTF-8. */
export function encodeLevel({ level, version }: LevelPayload): Buffer {
  const text = Buffer.from(version);
  const bytes = Buffer.alloc(4 + text.length);
  bytes.writeUInt32BE(level, 0);
  text.copy(bytes, 4);
  return bytes;
}

/** Decodes the LEVEL payload in `[start, end)` of `buf`. */
export function readLevel(buf: Buffer, start: number, end: number): LevelPayload {
  return { level: buf.readUInt32BE(start), version: buf.toString("utf8", start + 4, end) };
}

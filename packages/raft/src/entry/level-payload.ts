/**
 * The highest level that this build knows. Whatever replicas must do alike, such as the kinds of entries, their
 * meaning and the format of snapshots, belongs to a level: see CONTRIBUTING.md before you raise it.
 *
 * - 0: the first release, which knows nothing of levels
 * - 1: sessions age by the steps between timestamps; the tree of `@dt/kv` has a directory beside it, in entries and snapshots, a
 *   history, transactions, leases, and values of more than 1 MiB
 */
export const KNOWN_LEVEL = 1;
/** Earlier members do not know that a voter may have no log. */
export const WITNESS_LEVEL = 1;

/** What a LEVEL entry says: from it on, all replicas work at `level`. */
export interface LevelPayload {
  readonly level: number;
  /** Of the software that wrote the entry, for people who have to install one that knows the level. */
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

/** Reads buf[start, end). */
export function readLevel(buf: Buffer, start: number, end: number): LevelPayload {
  return { level: buf.readUInt32BE(start), version: buf.toString("utf8", start + 4, end) };
}

import { open, type FileHandle } from "node:fs/promises";
import { crc32 } from "@dt/codec";
import type { SnapshotMeta } from "@dt/raft";
import type { FileSnapshotStore } from "@dt/raft-log-file";
import { fileError } from "../errors.ts";

/**
 * File format. A snapshot part has: magic, head length (4), head CRC (4), JSON head, content,
 * content CRC (4). Integers are big-endian.
 *
 * A backup of several groups concatenates their parts, and the first head sets `hasOthers`. The
 * file then ends with the end magic, the number of parts (4) and the CRC of both (4).
 *
 * A group that keeps its data in its log has several snapshots, with log records between them in
 * parts that have a different magic. Log records may also follow the newest snapshot of a group that
 * takes no snapshots, or whose stopped replica was not replayed. That snapshot has the index 0 and no content if the log starts at index 1.
 * A first snapshot with the id `log-start` has no content, and only marks where the log starts.
 */
const MAGIC = Buffer.from("DTSNAPF1", "latin1");
const ENTRIES_MAGIC = Buffer.from("DTSNAPL1", "latin1");
const END_MAGIC = Buffer.from("DTSNAPE1", "latin1");
const HEAD_AT = 16;
const MAX_HEAD_BYTES = 16 << 20;
const CHUNK_BYTES = 1 << 20;

export interface SavedHead {
  readonly groupId: number;
  readonly meta: SnapshotMeta;
  /** Absent in files written by older versions. */
  readonly origin?: SavedOrigin | undefined;
  /** Snapshots of other groups follow. */
  readonly hasOthers?: boolean | undefined;
  /** The file omits only what its author has excluded. Absent in a snapshot file, and in backups of 0.6.0 or earlier. */
  readonly hasAllSelected?: boolean | undefined;
  /** Why the group may lack acknowledged writes. */
  readonly warning?: string | undefined;
  /** The snapshot was built from a stopped node's log, and may include uncommitted entries. 0.6.0 then refuses to add it to a node. */
  readonly isReplayed?: boolean | undefined;
  /** The last entry of a replayed partition that a replica knew to be committed. */
  readonly commit?: Pick<SnapshotMeta, "index" | "term"> | undefined;
}

/** The cluster and history that a snapshot comes from. */
interface SavedOrigin {
  readonly clusterId: string;
  /** 32 hexadecimal digits. Empty if the cluster was not restored from a backup. */
  readonly historyId: string;
}

/** Log records of a group that follow the previous part. */
export interface SavedEntries {
  readonly groupId: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly byteLength: number;
}

/** Appends a snapshot to the file. The caller syncs it. */
export async function writeSnapshotFile(
  handle: FileHandle,
  { groupId, meta, ...notes }: SavedHead,
  content: AsyncIterable<Buffer>,
): Promise<void> {
  const membership = meta.membership.toString("base64");
  await writePart(handle, MAGIC, { groupId, ...meta, membership, ...notes }, content);
}

/** Like `writeSnapshotFile`, for log records. */
export async function writeEntries(
  handle: FileHandle,
  entries: SavedEntries,
  content: AsyncIterable<Buffer>,
): Promise<void> {
  await writePart(handle, ENTRIES_MAGIC, entries, content);
}

async function writePart(
  handle: FileHandle,
  magic: Buffer,
  about: object,
  content: AsyncIterable<Buffer>,
): Promise<void> {
  const head = Buffer.from(JSON.stringify(about));
  const start = Buffer.alloc(HEAD_AT);
  magic.copy(start);
  start.writeUInt32BE(head.length, 8);
  start.writeUInt32BE(crc32(head, 0, head.length), 12);
  await handle.writeFile(Buffer.concat([start, head]));
  let crc = 0;
  for await (const chunk of content) {
    crc = crc32(chunk, 0, chunk.length, crc);
    await handle.writeFile(chunk);
  }
  const end = Buffer.alloc(4);
  end.writeUInt32BE(crc);
  await handle.writeFile(end);
}

/** Writes the end marker of a file whose first head has `hasOthers`. */
export async function writeEnd(handle: FileHandle, count: number): Promise<void> {
  await handle.writeFile(endOf(count));
}

function endOf(count: number): Buffer {
  const end = Buffer.alloc(END_MAGIC.length + 8);
  END_MAGIC.copy(end);
  end.writeUInt32BE(count, END_MAGIC.length);
  end.writeUInt32BE(crc32(end, 0, END_MAGIC.length + 4), END_MAGIC.length + 4);
  return end;
}

/** One part of a file, with a verified head. */
export class SavedPart<H extends SavedHead | SavedEntries = SavedHead | SavedEntries> {
  readonly head: H;
  readonly byteLength: number;
  readonly #handle: FileHandle;
  readonly #path: string;
  readonly #contentAt: number;

  constructor(handle: FileHandle, path: string, head: H, contentAt: number) {
    this.#handle = handle;
    this.#path = path;
    this.#contentAt = contentAt;
    this.head = head;
    this.byteLength = "meta" in head ? head.meta.byteLength : head.byteLength;
  }

  isSnapshot(): this is SavedSnapshot {
    return "meta" in this.head;
  }

  /** The file position of the next part. */
  get endsAt(): number {
    return this.#contentAt + this.byteLength + 4;
  }

  /** Yields the content. Throws DT_SERVER_BACKUP_FILE at the end if the checksum does not match. */
  async *content(): AsyncGenerator<Buffer, void> {
    const { byteLength } = this;
    let crc = 0;
    for (let at = 0; at < byteLength; at += CHUNK_BYTES) {
      const bytes = Math.min(CHUNK_BYTES, byteLength - at);
      const chunk = await readAt(this.#handle, this.#contentAt + at, bytes);
      crc = crc32(chunk, 0, chunk.length, crc);
      yield chunk;
    }
    const end = await readAt(this.#handle, this.#contentAt + byteLength, 4);
    if (end.length !== 4 || end.readUInt32BE(0) !== crc) {
      throw fileError(this.#path, "content checksum mismatch");
    }
  }
}

export type SavedSnapshot = SavedPart<SavedHead>;

async function readPart(handle: FileHandle, path: string, at: number): Promise<SavedPart> {
  const start = await readAt(handle, at, HEAD_AT);
  const magic = start.subarray(0, 8);
  const isSnapshot = magic.equals(MAGIC);
  const headBytes = start.length === HEAD_AT ? start.readUInt32BE(8) : MAX_HEAD_BYTES + 1;
  if ((!isSnapshot && (at === 0 || !magic.equals(ENTRIES_MAGIC))) || headBytes > MAX_HEAD_BYTES) {
    throw fileError(path, at === 0 ? "not a snapshot or backup file" : "the file is incomplete");
  }
  const bytes = await readAt(handle, at + HEAD_AT, headBytes);
  if (bytes.length !== headBytes || crc32(bytes, 0, headBytes) !== start.readUInt32BE(12)) {
    throw fileError(path, "header checksum mismatch");
  }
  const head = isSnapshot ? toHead(bytes) : (JSON.parse(bytes.toString()) as SavedEntries);
  return new SavedPart(handle, path, head, at + HEAD_AT + headBytes);
}

function toHead(bytes: Buffer): SavedHead {
  const head = JSON.parse(bytes.toString()) as Omit<SnapshotMeta, "membership"> &
    Omit<SavedHead, "meta"> & { membership: string };
  const {
    groupId,
    membership,
    origin,
    hasOthers,
    hasAllSelected,
    warning,
    isReplayed,
    commit,
    ...rest
  } = head;
  const meta = { ...rest, membership: Buffer.from(membership, "base64") };
  return { groupId, meta, origin, hasOthers, hasAllSelected, warning, isReplayed, commit };
}

/** The parts of one group in a file. */
export interface SavedGroup {
  readonly newest: SavedSnapshot;
  /** In log order. */
  readonly parts: readonly SavedPart[];
  /** The last entry. The restored group applies the entries after `newest`. */
  readonly lastIndex: number;
}

/** A snapshot or backup file, with verified heads. */
export class SnapshotFile {
  /** In a backup, the snapshot of the config group. */
  readonly first: SavedSnapshot;
  readonly others: readonly SavedGroup[];
  readonly #handle: FileHandle;

  private constructor(handle: FileHandle, first: SavedSnapshot, others: readonly SavedGroup[]) {
    this.#handle = handle;
    this.first = first;
    this.others = others;
  }

  /** Throws DT_SERVER_BACKUP_FILE if the file has another format or is incomplete. */
  static async open(path: string): Promise<SnapshotFile> {
    const handle = await open(path, "r").catch((cause: Error) => {
      throw fileError(path, cause);
    });
    try {
      const first = (await readPart(handle, path, 0)) as SavedSnapshot;
      const { size } = await handle.stat();
      const others: SavedPart[] = [];
      let at = first.endsAt;
      if (first.head.hasOthers === true) {
        const endBytes = endOf(0).length;
        while (at < size - endBytes) {
          const next = await readPart(handle, path, at);
          others.push(next);
          at = next.endsAt;
        }
        const end = await readAt(handle, at, endBytes);
        at = end.equals(endOf(1 + others.length)) ? at + endBytes : -1;
      }
      if (size !== at) {
        throw fileError(path, "the file is incomplete");
      }
      return new SnapshotFile(handle, first, groupsOf(path, others));
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  get head(): SavedHead {
    return this.first.head;
  }

  content(): AsyncGenerator<Buffer, void> {
    return this.first.content();
  }

  close(): Promise<void> {
    return this.#handle.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function groupsOf(path: string, all: readonly SavedPart[]): SavedGroup[] {
  const byGroup = Map.groupBy(all, ({ head }) => head.groupId);
  return Array.from(byGroup.values(), (parts) => {
    const newest = parts.findLast((part) => part.isSnapshot());
    if (newest === undefined) {
      throw fileError(path, "a snapshot is missing");
    }
    const { head } = parts.at(-1) ?? newest;
    return { newest, parts, lastIndex: "meta" in head ? head.meta.index : head.lastIndex };
  });
}

async function readAt(handle: FileHandle, position: number, bytes: number): Promise<Buffer> {
  const into = Buffer.alloc(bytes);
  const { bytesRead } = await handle.read(into, 0, bytes, position);
  return into.subarray(0, bytesRead);
}

/** Writes a snapshot into a node's store. If that fails, no partial snapshot remains. */
export async function storeSnapshot(
  snapshots: FileSnapshotStore,
  meta: Omit<SnapshotMeta, "byteLength">,
  content: AsyncIterable<Buffer>,
): Promise<void> {
  const writer = await snapshots.create(meta);
  try {
    for await (const chunk of content) {
      await writer.write(chunk, true);
    }
    await writer.finish();
  } finally {
    await writer.abort();
  }
}

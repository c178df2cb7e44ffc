import { ByteReader } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
import { readLimits } from "../command/keep.ts";
import { KvError } from "../errors.ts";
import { type ByteKey, MAX_KEY_BYTES } from "../store/byte-key.ts";
import type { DeleteList } from "../store/history/dropped-deletes.ts";
import type { HistoryRestore } from "../store/history/history-restore.ts";
import { CHANGE_BYTES } from "../store/history/history-limits.ts";
import { Lease } from "../store/leases.ts";
import type { NodeRestore } from "../store/node-restore.ts";
import {
  LEASE_BYTES,
  MAX_VALUE_BYTES,
  readCreateRevision,
  readModRevision,
  readVersion,
  RECORD_HEAD_BYTES,
} from "../store/record.ts";
import type { Tree } from "../store/tree.ts";
import {
  CHANGE_TAIL_BYTES,
  CREATED_BYTES,
  DELETED,
  DROPPED_BYTES,
  END_BYTES,
  HEADER_BYTES,
  HISTORY_BYTES,
  LEASE_RECORD_BYTES,
  LEASED,
  LEASES_BYTES,
  LIMITS_BYTES,
  MAGIC,
  NODE_HEADER_BYTES,
  plainKind,
  SnapshotNodeKind,
  VERSION,
} from "./format.ts";

const MAX_RECORD_BYTES: number =
  RECORD_HEAD_BYTES + MAX_VALUE_BYTES + LEASE_BYTES + CHANGE_TAIL_BYTES;
/** Most parts that span two chunks end within this many bytes of the second chunk. */
const SEAM_BYTES = 4096;

/** Builds a tree from snapshot chunks of any size. Throws DT_KV_BAD_SNAPSHOT. */
export class TreeRestore {
  readonly #tree: Tree;
  readonly #nodes: NodeRestore;
  readonly #next: TreeRestore | null;
  #rest: Buffer = Buffer.alloc(0);
  #isBegun = false;
  #isEnded = false;
  #revision = 0;
  #count = 0;
  /** Nodes whose directory has not been read yet. */
  #orphans: Orphan[] = [];
  #history: HistoryRestore | null = null;
  #dropped: DeleteList | null = null;

  /**
   * `tree` must be new, and must not be used until the restore finishes. `next` receives the data after its end marker.
   */
  constructor(tree: Tree, next: TreeRestore | null = null) {
    this.#tree = tree;
    this.#nodes = tree.restoreNodes();
    this.#next = next;
  }

  add(chunk: Buffer): void {
    asSnapshotErrors(() => this.#add(chunk));
  }

  /** Completes the restore after the last chunk. */
  finish(): void {
    asSnapshotErrors(() => this.#finish());
  }

  #add(chunk: Buffer): void {
    const restBytes = this.#rest.length;
    let from = 0;
    if (restBytes > 0) {
      // Concatenate only the split part. Copying every chunk would take as long as parsing it.
      const seam = Buffer.concat([this.#rest, chunk.subarray(0, SEAM_BYTES)]);
      from = this.#steps(seam, 0, restBytes) - restBytes;
    }
    if (from < 0) {
      const bytes = Buffer.concat([this.#rest.subarray(from), chunk]);
      this.#rest = Buffer.from(bytes.subarray(this.#steps(bytes, 0, bytes.length)));
    } else {
      this.#rest = Buffer.from(chunk.subarray(this.#steps(chunk, from, chunk.length)));
    }
  }

  /** Parses the parts that start in bytes[at, end). Returns the offset of the first incomplete one. */
  #steps(bytes: Buffer, at: number, end: number): number {
    while (at < end) {
      const used = this.#step(bytes, at);
      if (used === 0) {
        break;
      }
      at += used;
    }
    return at;
  }

  #finish(): void {
    if (!this.#isEnded || this.#rest.length > 0) {
      throw bad("the snapshot is truncated or has trailing data");
    }
    this.#next?.finish();
  }

  /** Parses one part. Returns the bytes consumed, or 0 if more are needed. */
  #step(bytes: Buffer, at: number): number {
    const left = bytes.length - at;
    if (!this.#isBegun) {
      return left < HEADER_BYTES ? 0 : this.#begin(bytes, at);
    }
    if (left === 0) {
      return 0;
    }
    if (this.#isEnded) {
      return this.#forward(bytes, at);
    }
    if (bytes[at] === SnapshotNodeKind.end) {
      return left < END_BYTES ? 0 : this.#end(bytes, at);
    }
    if (left < NODE_HEADER_BYTES) {
      return 0;
    }
    const keyBytes = bytes.readUInt16BE(at + 1);
    const recordBytes = bytes.readUInt32BE(at + 3);
    if (keyBytes > MAX_KEY_BYTES || recordBytes > MAX_RECORD_BYTES) {
      throw bad("a key or value in the snapshot is too long");
    }
    const size = NODE_HEADER_BYTES + keyBytes + recordBytes;
    if (left < size) {
      return 0;
    }
    const kind = bytes[at] as number;
    if (kind === SnapshotNodeKind.value || kind === SnapshotNodeKind.directory) {
      // Fast path for almost all parts. Allocating a `Part` for each would create as much garbage as the nodes occupy.
      const keyStart = at + NODE_HEADER_BYTES;
      this.#node(kind, bytes, keyStart, keyStart + keyBytes, at + size, null);
    } else {
      this.#part(readPart(bytes, at, at + size));
    }
    return size;
  }

  #part(part: Part): void {
    switch (plainKind(part.kind)) {
      case SnapshotNodeKind.value:
      case SnapshotNodeKind.directory:
        this.#node(
          plainKind(part.kind),
          part.bytes,
          part.keyStart,
          part.keyEnd,
          part.recordEnd,
          part.lease,
        );
        break;
      case SnapshotNodeKind.history:
        this.#beginHistory(part);
        break;
      case SnapshotNodeKind.changedValue:
      case SnapshotNodeKind.changedDirectory:
        this.#change(part);
        break;
      case SnapshotNodeKind.limits:
        this.#keep(part);
        break;
      case SnapshotNodeKind.leases:
      case SnapshotNodeKind.lease:
      case SnapshotNodeKind.unrenewableLease:
        this.#lease(part);
        break;
      case SnapshotNodeKind.droppedDeletes:
      case SnapshotNodeKind.droppedDelete:
        this.#droppedDelete(part);
        break;
      default:
        throw bad("the snapshot has a part of an unknown kind");
    }
  }

  #forward(bytes: Buffer, at: number): number {
    if (this.#next === null) {
      throw bad("the snapshot has trailing data");
    }
    this.#next.add(bytes.subarray(at));
    return bytes.length - at;
  }

  #begin(bytes: Buffer, at: number): number {
    if (bytes.readUInt32BE(at) !== MAGIC || bytes.readUInt16BE(at + 4) !== VERSION) {
      throw bad("the data is not a tree snapshot, or was written by a newer version");
    }
    this.#revision = readUint64(bytes, at + 8);
    this.#isBegun = true;
    return HEADER_BYTES;
  }

  #end(bytes: Buffer, at: number): number {
    if (readUint64(bytes, at + 1) !== this.#count) {
      throw bad("the node count of the snapshot does not match its contents");
    }
    if (this.#history === null) {
      this.#endNodes();
    } else {
      this.#history.finish();
    }
    if (this.#dropped !== null) {
      this.#tree.history.restoreDropped(this.#dropped);
    }
    this.#isEnded = true;
    return END_BYTES;
  }

  /** Called after the last node. */
  #endNodes(): void {
    this.#adopt();
    this.#nodes.finish();
    if (this.#orphans.length > 0 || this.#tree.nodeCount !== this.#count) {
      throw bad(`${this.#orphans.length} nodes in the snapshot have no parent directory`);
    }
    this.#tree.startAt(this.#revision);
  }

  #keep({ bytes, recordStart, recordEnd, end }: Part): void {
    if (recordEnd - recordStart !== LIMITS_BYTES) {
      throw bad("the snapshot has invalid history limits");
    }
    this.#tree.history.keep(readLimits(new ByteReader().attach(bytes, recordStart + 16, end)), 0);
  }

  #lease({ kind, bytes, recordStart, recordEnd }: Part): void {
    const { leases } = this.#tree;
    const isOne = kind === SnapshotNodeKind.lease || kind === SnapshotNodeKind.unrenewableLease;
    if (recordEnd - recordStart !== (isOne ? LEASE_RECORD_BYTES : LEASES_BYTES)) {
      throw bad("the snapshot has an invalid lease");
    }
    const generation = readUint64(bytes, recordStart);
    if (!isOne) {
      leases.generation = generation;
      return;
    }
    const id = bytes.readBigUInt64BE(recordStart + 16);
    const ttlMs = readUint64(bytes, recordStart + 24);
    const remainingMs = readUint64(bytes, recordStart + 32);
    if (generation > leases.generation || remainingMs > ttlMs || leases.find(id) !== null) {
      throw bad("the snapshot has an invalid lease");
    }
    const lease = new Lease(id, ttlMs, generation, remainingMs);
    lease.isRenewable = kind === SnapshotNodeKind.lease;
    leases.add(lease);
  }

  #droppedDelete({ kind, bytes, keyStart, keyEnd, recordStart, recordEnd }: Part): void {
    const isStart = kind === SnapshotNodeKind.droppedDeletes;
    if (recordEnd - recordStart !== DROPPED_BYTES || isStart !== (this.#dropped === null)) {
      throw bad("the snapshot has an invalid list of deletes");
    }
    const revision = readUint64(bytes, recordStart);
    this.#dropped?.deletes.push([bytes.toString("latin1", keyStart, keyEnd) as ByteKey, revision]);
    this.#dropped ??= { completeFrom: revision, deletes: [] };
  }

  #beginHistory({ bytes, recordStart, end }: Part): void {
    if (this.#history !== null || end - recordStart !== HISTORY_BYTES) {
      throw bad("the snapshot has an invalid history header");
    }
    this.#endNodes();
    const floor = readUint64(bytes, recordStart);
    const count = readUint64(bytes, recordStart + 16);
    // The most changes that fit in the history's byte limit.
    const maxCount = this.#tree.history.limits.bytes / CHANGE_BYTES;
    if (floor === 0 || count < this.#revision - floor + 1 || count > maxCount) {
      throw bad("the snapshot has an invalid history header");
    }
    this.#history = this.#tree.restoreHistory(floor, count);
  }

  /** Restores the node with the key bytes[keyStart, keyEnd) and the record bytes[keyEnd, end). */
  #node(
    kind: number,
    bytes: Buffer,
    keyStart: number,
    keyEnd: number,
    end: number,
    lease: bigint | null,
  ): void {
    const isDirectory = kind === SnapshotNodeKind.directory;
    this.#checkKey(bytes, keyStart, keyEnd);
    if (this.#history !== null) {
      throw bad("the snapshot has a node after its history");
    }
    checkRecord(bytes, keyEnd, end, isDirectory, this.#revision);
    this.#count++;
    if (!this.#nodes.add(isDirectory, bytes, keyStart, keyEnd, end, lease)) {
      const keyBytes = keyEnd - keyStart;
      const copy = Buffer.from(bytes.subarray(keyStart, end));
      this.#orphans.push({ isDirectory, bytes: copy, keyBytes, lease });
    }
  }

  #checkKey(bytes: Buffer, keyStart: number, keyEnd: number): void {
    if (keyEnd === keyStart || this.#tree.rules.check(bytes, keyStart, keyEnd) !== 0) {
      throw bad("the snapshot has an invalid key");
    }
  }

  #change(part: Part): void {
    const { kind, bytes, keyStart, keyEnd, recordStart, recordEnd, lease } = part;
    const isDirectory = plainKind(kind) === SnapshotNodeKind.changedDirectory;
    this.#checkKey(bytes, keyStart, keyEnd);
    if (this.#history === null || recordEnd < recordStart) {
      throw bad("the snapshot has an invalid change in its history");
    }
    const revision = this.#revision - readUint64(bytes, part.end - CHANGE_TAIL_BYTES);
    const isNew = recordEnd - recordStart === CREATED_BYTES;
    if (!isNew) {
      checkRecord(bytes, recordStart, recordEnd, isDirectory, revision - 1);
    }
    this.#history.add({
      buf: bytes,
      keyStart,
      keyEnd,
      isDirectory,
      isDelete: (kind & DELETED) !== 0,
      revision,
      timestampMs: readUint64(bytes, part.end - 8),
      start: recordStart,
      end: isNew ? 0 : recordEnd,
      lease,
    });
  }

  /** Adds the nodes that arrived before their directory, one tree level at a time. */
  #adopt(): void {
    for (let before = -1; this.#orphans.length !== before;) {
      before = this.#orphans.length;
      this.#orphans = this.#orphans.filter(
        ({ isDirectory, bytes, keyBytes, lease }) =>
          !this.#nodes.add(isDirectory, bytes, 0, keyBytes, bytes.length, lease),
      );
    }
  }
}

/** `bytes` holds the key, followed by the record. */
interface Orphan {
  readonly isDirectory: boolean;
  readonly bytes: Buffer;
  readonly keyBytes: number;
  readonly lease: bigint | null;
}

/** A part with a key and a record. It ends at `end`. */
interface Part {
  readonly kind: number;
  readonly bytes: Buffer;
  readonly end: number;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly recordStart: number;
  readonly recordEnd: number;
  readonly lease: bigint | null;
}

function readPart(bytes: Buffer, at: number, end: number): Part {
  const kind = bytes[at] as number;
  const keyStart = at + NODE_HEADER_BYTES;
  const keyEnd = keyStart + bytes.readUInt16BE(at + 1);
  const isChange =
    plainKind(kind) === SnapshotNodeKind.changedValue ||
    plainKind(kind) === SnapshotNodeKind.changedDirectory;
  const tailBytes = isChange ? CHANGE_TAIL_BYTES : 0;
  const isLeased = (kind & LEASED) !== 0;
  const recordEnd = end - tailBytes - (isLeased ? LEASE_BYTES : 0);
  const lease = isLeased && recordEnd >= keyEnd ? bytes.readBigUInt64BE(recordEnd) : null;
  return { kind, bytes, end, keyStart, keyEnd, recordStart: keyEnd, recordEnd, lease };
}

/** Throws unless bytes[recordStart, recordEnd) is a valid record for a tree at this revision. */
function checkRecord(
  bytes: Buffer,
  recordStart: number,
  recordEnd: number,
  isDirectory: boolean,
  revision: number,
): void {
  const valueBytes = recordEnd - recordStart - RECORD_HEAD_BYTES;
  if (valueBytes < 0 || (isDirectory && valueBytes > 0)) {
    throw bad("the snapshot has an invalid record");
  }
  // A node newer than the tree would be missing from the next snapshot.
  const created = readCreateRevision(bytes, recordStart);
  const modified = readModRevision(bytes, recordStart);
  const isOrdered = created > 0 && created <= modified && modified <= revision;
  if (!isOrdered || readVersion(bytes, recordStart) === 0) {
    throw bad("a node in the snapshot has invalid revisions");
  }
}

/** Converts errors from lower layers, such as an oversized number or a duplicate node, to DT_KV_BAD_SNAPSHOT. */
function asSnapshotErrors(run: () => void): void {
  try {
    run();
  } catch (cause) {
    throw cause instanceof KvError
      ? cause
      : bad("a node in the snapshot cannot be restored", cause);
  }
}

function bad(reason: string, cause?: unknown): KvError {
  return new KvError({ code: "DT_KV_BAD_SNAPSHOT", reason }, cause === undefined ? {} : { cause });
}

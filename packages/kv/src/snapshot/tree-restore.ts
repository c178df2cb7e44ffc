import { ByteReader, readUint64 } from "@dt/codec";
import { readLimits } from "../command/keep.ts";
import { KvError } from "../errors.ts";
import { MAX_KEY_BYTES } from "../store/byte-key.ts";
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
/** Most parts that are cut in two end within so many bytes of the next chunk. */
const SEAM_BYTES = 4096;

/** Builds a tree from the bytes of a snapshot, in pieces of any size. Throws DT_KV_BAD_SNAPSHOT. */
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

  /** `tree` is new and belongs to this restore until it is finished. `next` gets what follows its end. */
  constructor(tree: Tree, next: TreeRestore | null = null) {
    this.#tree = tree;
    this.#nodes = tree.restoreNodes();
    this.#next = next;
  }

  add(chunk: Buffer): void {
    refusing(() => this.#add(chunk));
  }

  /** Everything was added: the tree is what it was. */
  finish(): void {
    refusing(() => this.#finish());
  }

  #add(chunk: Buffer): void {
    const restBytes = this.#rest.length;
    let from = 0;
    if (restBytes > 0) {
      // Only what was cut in two is put together: copying every chunk takes as long as reading it.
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

  /** Goes through the parts that begin in bytes[at, end). Returns where the first one begins that is not whole. */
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
      throw bad("it ends too early or too late");
    }
    this.#next?.finish();
  }

  /** Bytes used at `at`; 0 when more are needed. */
  #step(bytes: Buffer, at: number): number {
    const left = bytes.length - at;
    if (!this.#isBegun) {
      return left < HEADER_BYTES ? 0 : this.#begin(bytes, at);
    }
    if (left === 0) {
      return 0;
    }
    if (this.#isEnded) {
      return this.#handOn(bytes, at);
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
      throw bad("a key or a value is too long");
    }
    const size = NODE_HEADER_BYTES + keyBytes + recordBytes;
    if (left < size) {
      return 0;
    }
    const kind = bytes[at] as number;
    if (kind === SnapshotNodeKind.value || kind === SnapshotNodeKind.directory) {
      // Nearly all are such: a `Part` for each would be as much garbage as the nodes take.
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
        this.#lease(part);
        break;
      default:
        throw bad("a part of it is of an unknown kind");
    }
  }

  #handOn(bytes: Buffer, at: number): number {
    if (this.#next === null) {
      throw bad("something follows its end");
    }
    this.#next.add(bytes.subarray(at));
    return bytes.length - at;
  }

  #begin(bytes: Buffer, at: number): number {
    if (bytes.readUInt32BE(at) !== MAGIC || bytes.readUInt16BE(at + 4) !== VERSION) {
      throw bad("not a snapshot of a tree, or of a newer version");
    }
    this.#revision = readUint64(bytes, at + 8);
    this.#isBegun = true;
    return HEADER_BYTES;
  }

  #end(bytes: Buffer, at: number): number {
    if (readUint64(bytes, at + 1) !== this.#count) {
      throw bad("nodes are missing");
    }
    if (this.#history === null) {
      this.#endNodes();
    } else {
      this.#history.finish();
    }
    this.#isEnded = true;
    return END_BYTES;
  }

  /** All nodes have come. */
  #endNodes(): void {
    this.#adopt();
    this.#nodes.finish();
    if (this.#orphans.length > 0 || this.#tree.nodeCount !== this.#count) {
      throw bad(`${this.#orphans.length} nodes are in no directory`);
    }
    this.#tree.startAt(this.#revision);
  }

  #keep({ bytes, recordStart, recordEnd, end }: Part): void {
    if (recordEnd - recordStart !== LIMITS_BYTES) {
      throw bad("the limits of its history make no sense");
    }
    this.#tree.history.keep(readLimits(new ByteReader().attach(bytes, recordStart + 16, end)), 0);
  }

  #lease({ kind, bytes, recordStart, recordEnd }: Part): void {
    const { leases } = this.#tree;
    const isOne = kind === SnapshotNodeKind.lease;
    if (recordEnd - recordStart !== (isOne ? LEASE_RECORD_BYTES : LEASES_BYTES)) {
      throw bad("a lease makes no sense");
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
      throw bad("a lease makes no sense");
    }
    leases.add(new Lease(id, ttlMs, generation, remainingMs));
  }

  #beginHistory({ bytes, recordStart, end }: Part): void {
    if (this.#history !== null || end - recordStart !== HISTORY_BYTES) {
      throw bad("its history makes no sense");
    }
    this.#endNodes();
    const floor = readUint64(bytes, recordStart);
    const count = readUint64(bytes, recordStart + 16);
    // So many changes of the smallest size are as much as a history keeps.
    const maxCount = this.#tree.history.limits.bytes / CHANGE_BYTES;
    if (floor === 0 || count < this.#revision - floor + 1 || count > maxCount) {
      throw bad("its history makes no sense");
    }
    this.#history = this.#tree.restoreHistory(floor, count);
  }

  /** With the key bytes[keyStart, keyEnd) and the record bytes[keyEnd, end). */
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
      throw bad("a node comes behind the history");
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
      throw bad("a key makes no sense");
    }
  }

  #change(part: Part): void {
    const { kind, bytes, keyStart, keyEnd, recordStart, recordEnd, lease } = part;
    const isDirectory = plainKind(kind) === SnapshotNodeKind.changedDirectory;
    this.#checkKey(bytes, keyStart, keyEnd);
    if (this.#history === null || recordEnd < recordStart) {
      throw bad("a change makes no sense");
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

  /** Takes in what came before its directory, level by level. */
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

/** `bytes` has the key and, behind it, the record. */
interface Orphan {
  readonly isDirectory: boolean;
  readonly bytes: Buffer;
  readonly keyBytes: number;
  readonly lease: bigint | null;
}

/** What has a key and a record, up to `end` of its bytes. */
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

/** Whether the record bytes[recordStart, recordEnd) can be that of a node in a tree of this revision. */
function checkRecord(
  bytes: Buffer,
  recordStart: number,
  recordEnd: number,
  isDirectory: boolean,
  revision: number,
): void {
  const valueBytes = recordEnd - recordStart - RECORD_HEAD_BYTES;
  if (valueBytes < 0 || (isDirectory && valueBytes > 0)) {
    throw bad("a record makes no sense");
  }
  // A node newer than the tree would be missing from the next snapshot.
  const created = readCreateRevision(bytes, recordStart);
  const modified = readModRevision(bytes, recordStart);
  const isOrdered = created > 0 && created <= modified && modified <= revision;
  if (!isOrdered || readVersion(bytes, recordStart) === 0) {
    throw bad("the revisions of a node make no sense");
  }
}

/** A number that is too large, or a node that is there twice, is found by whoever takes it in. */
function refusing(run: () => void): void {
  try {
    run();
  } catch (cause) {
    throw cause instanceof KvError ? cause : bad("a node cannot be taken in", cause);
  }
}

function bad(reason: string, cause?: unknown): KvError {
  return new KvError({ code: "DT_KV_BAD_SNAPSHOT", reason }, cause === undefined ? {} : { cause });
}

import { ByteWriter } from "@dt/codec";
import { writeUint64 } from "@dt/codec/internal";
import type { SnapshotSource } from "@dt/raft";
import { encodeLimits } from "../command/keep.ts";
import { ROOT_KEY, type ByteKey } from "../store/byte-key.ts";
import type { ChangeCursor } from "../store/history/change-cursor.ts";
import { hasDefaultLimits } from "../store/history/history-limits.ts";
import type { Lease } from "../store/leases.ts";
import { DirectoryNode, type Node } from "../store/node.ts";
import { hasLease, LEASE_BYTES } from "../store/record.ts";
import type { PinnedTree } from "../store/history/tree-at.ts";
import { TreeWalk } from "../store/tree-walk.ts";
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
  SnapshotNodeKind,
  VERSION,
} from "./format.ts";

/** Skipping a key also takes time, so it counts as a node of this size. */
const PASSED_OVER_BYTES = 64;

/** Reads a point-in-time snapshot of a tree while writes continue. Includes the history if `hasHistory` is set. */
export class TreeSnapshot implements SnapshotSource {
  readonly #tree: PinnedTree;
  readonly #floor: number;
  readonly #changes: ReturnType<PinnedTree["changes"]>;
  /** The last key visited; null before the first. */
  #cursor: ByteKey | null = null;
  #count = 0;
  #step: "header" | "settings" | "nodes" | "history" | "end" | "done" = "header";
  /** The limits, leases and dropped deletes are encoded up front, because they are few and are modified in place. */
  #settings: Buffer;
  /** Holds the last chunk from `next`. A new buffer per chunk would trigger repeated full garbage collections. */
  readonly #writer = new ByteWriter();

  constructor(tree: Tree, hasHistory: boolean, hasDropped: boolean = false) {
    this.#settings = hasHistory ? settingParts(tree, hasDropped) : Buffer.alloc(0);
    this.#tree = tree.pin(hasHistory);
    this.#floor = tree.history.floor;
    this.#changes = this.#tree.changes();
  }

  next(maxBytes: number): Buffer | null {
    if (this.#tree.isReplaced) {
      throw new Error("the tree was replaced while its snapshot was being read");
    }
    switch (this.#step) {
      case "header":
        this.#step = this.#settings.length > 0 ? "settings" : "nodes";
        return header(this.#tree.revision);
      case "settings": {
        const bytes = this.#settings.subarray(0, maxBytes);
        this.#settings = this.#settings.subarray(maxBytes);
        this.#step = this.#settings.length > 0 ? "settings" : "nodes";
        return bytes;
      }
      case "nodes":
        return this.#nodes(maxBytes);
      case "history":
        return this.#history(maxBytes);
      case "end":
        this.#step = "done";
        return ending(this.#count);
      case "done":
        return null;
    }
  }

  close(): void {
    this.#step = "done";
    this.#tree.close();
  }

  #nodes(maxBytes: number): Buffer {
    const writer = this.#writer;
    const walk = new TreeWalk(this.#tree, this.#tree.root, this.#cursor, true);
    let passedBytes = 0;
    writer.reset();
    while (writer.pos + passedBytes < maxBytes) {
      const node = walk.step();
      if (node === null) {
        this.#step = this.#changes.left > 0 ? "history" : "end";
        if (this.#step === "history") {
          writeHistory(writer, this.#floor, this.#tree.revision, this.#changes.left);
        }
        break;
      }
      this.#cursor = node.key;
      if (node.isInTree) {
        writeNode(writer, node);
        this.#count++;
      } else {
        passedBytes += PASSED_OVER_BYTES;
      }
    }
    return written(writer);
  }

  #history(maxBytes: number): Buffer {
    const writer = this.#writer;
    writer.reset();
    while (writer.pos < maxBytes) {
      if (!this.#changes.next()) {
        this.#step = "end";
        break;
      }
      writeChange(writer, this.#changes.cursor, this.#tree.revision);
    }
    return written(writer);
  }
}

function header(revision: number): Buffer {
  const bytes = Buffer.alloc(HEADER_BYTES);
  bytes.writeUInt32BE(MAGIC, 0);
  bytes.writeUInt16BE(VERSION, 4);
  writeUint64(bytes, 8, revision);
  return bytes;
}

function ending(count: number): Buffer {
  const bytes = Buffer.alloc(END_BYTES);
  bytes.writeUInt8(SnapshotNodeKind.end, 0);
  writeUint64(bytes, 1, count);
  return bytes;
}

function writeNode(writer: ByteWriter, node: Node): void {
  const { key, recordBuf, recordStart, recordEnd } = node;
  const kind = node instanceof DirectoryNode ? SnapshotNodeKind.directory : SnapshotNodeKind.value;
  beginPart(writer, kind, key, recordEnd - recordStart, hasLease(recordStart));
  writeRecord(writer, recordBuf, recordStart, recordEnd);
}

function settingParts({ history, leases, revision }: Tree, hasDropped: boolean): Buffer {
  const writer = new ByteWriter();
  if (!hasDefaultLimits(history.limits)) {
    beginPart(writer, SnapshotNodeKind.limits, ROOT_KEY, LIMITS_BYTES);
    writer.u64(revision);
    writer.u64(revision);
    encodeLimits(writer, history.limits);
  }
  if (leases.generation > 0) {
    beginPart(writer, SnapshotNodeKind.leases, ROOT_KEY, LEASES_BYTES);
    writer.u64(leases.generation);
    writer.u64(leases.generation);
    for (const lease of leases.all()) {
      writeLease(writer, lease);
    }
  }
  const dropped = hasDropped ? history.droppedDeletes() : null;
  if (dropped !== null) {
    writeDropped(writer, SnapshotNodeKind.droppedDeletes, ROOT_KEY, dropped.completeFrom);
    for (const [key, at] of dropped.deletes) {
      writeDropped(writer, SnapshotNodeKind.droppedDelete, key, at);
    }
  }
  return written(writer);
}

function writeDropped(writer: ByteWriter, kind: number, key: ByteKey, revision: number): void {
  beginPart(writer, kind, key, DROPPED_BYTES);
  writer.u64(revision);
  writer.u64(revision);
}

function writeLease(writer: ByteWriter, lease: Lease): void {
  const { id, generation, ttlMs, remainingMs, isRenewable } = lease;
  const kind = isRenewable ? SnapshotNodeKind.lease : SnapshotNodeKind.unrenewableLease;
  beginPart(writer, kind, ROOT_KEY, LEASE_RECORD_BYTES);
  writer.u64(generation);
  writer.u64(generation);
  writer.buf.writeBigUInt64BE(id, writer.pos);
  writer.pos += LEASE_BYTES;
  writer.u64(ttlMs);
  writer.u64(remainingMs);
}

function writeHistory(writer: ByteWriter, floor: number, revision: number, count: number): void {
  beginPart(writer, SnapshotNodeKind.history, ROOT_KEY, HISTORY_BYTES);
  writer.u64(floor);
  writer.u64(revision);
  writer.u64(count);
}

function writeChange(writer: ByteWriter, change: ChangeCursor, treeRevision: number): void {
  const { key, revision, beforeBuf, beforeStart, beforeEnd } = change;
  const kind = change.isDirectory
    ? SnapshotNodeKind.changedDirectory
    : SnapshotNodeKind.changedValue;
  const isNew = beforeEnd === 0;
  beginPart(
    writer,
    change.isDelete ? kind | DELETED : kind,
    key,
    (isNew ? CREATED_BYTES : beforeEnd - beforeStart) + CHANGE_TAIL_BYTES,
    !isNew && hasLease(beforeStart),
  );
  if (isNew) {
    writer.u64(revision);
    writer.u64(revision);
  } else {
    writeRecord(writer, beforeBuf, beforeStart, beforeEnd);
  }
  writer.u64(treeRevision - revision);
  writer.u64(change.timestampMs);
}

/** Writes the header and key of a part, and reserves space for the record. */
function beginPart(
  writer: ByteWriter,
  kind: number,
  key: ByteKey,
  plainBytes: number,
  isLeased = false,
): void {
  const recordBytes = isLeased ? plainBytes + LEASE_BYTES : plainBytes;
  writer.ensure(NODE_HEADER_BYTES + key.length + recordBytes);
  writer.u8(isLeased ? kind | LEASED : kind);
  writer.u16(key.length);
  writer.u32(recordBytes);
  writer.pos += writer.buf.write(key, writer.pos, "latin1");
}

/** Writes the record buf[start, end), followed by its lease ID. */
function writeRecord(writer: ByteWriter, buf: Buffer, start: number, end: number): void {
  writer.range(buf, start, end);
  if (hasLease(start)) {
    writer.range(buf, start - LEASE_BYTES, start);
  }
}

function written({ buf, pos }: ByteWriter): Buffer {
  return buf.subarray(0, pos);
}

// Hot path: per watched change. Bench: bench/watch.bench.ts. No closures, no promises.
import { ByteWriter } from "@dt/codec";
import { LEASED_NODE, NodeKind } from "../command/node-record.ts";
import { writeByteKey } from "../command/watch/watch-message.ts";
import { ROOT_KEY, type ByteKey } from "../store/byte-key.ts";
import type { ChangeCursor } from "../store/history/history.ts";
import { hasLease, LEASE_BYTES } from "../store/record.ts";

/** Maximum scratch memory to retain for the next batch. */
const KEPT_BYTES = 1 << 20;

/** A change, encoded once for all recipients. The offsets refer to `ChangeBatch.writer`. */
export interface EncodedChange {
  revision: number;
  key: ByteKey;
  isDelete: boolean;
  isLastOfRevision: boolean;
  /** The range that holds the revision, the key and the new node. */
  start: number;
  end: number;
  /** The end of the previous node, which follows the new node. */
  previousEnd: number;
}

/** The changes being delivered to watches in one turn. Its objects are reused. */
export class ChangeBatch {
  writer: ByteWriter = new ByteWriter(0);
  readonly #changes: EncodedChange[] = [];
  count = 0;

  get bytes(): number {
    return this.writer.pos;
  }

  at(i: number): EncodedChange {
    return this.#changes[i] as EncodedChange;
  }

  /** Adds the cursor's current change and returns its position. */
  add(cursor: ChangeCursor): number {
    const { writer } = this;
    const change = this.#take();
    change.revision = cursor.revision;
    change.key = cursor.key;
    change.isDelete = cursor.isDelete;
    change.isLastOfRevision = cursor.isLastOfRevision;
    change.start = writer.pos;
    writer.u64(cursor.revision);
    writeByteKey(writer, cursor.key);
    const kind = cursor.isDirectory ? NodeKind.directory : NodeKind.value;
    writeNode(writer, kind, cursor.afterBuf, cursor.afterStart, cursor.afterEnd);
    change.end = writer.pos;
    writeNode(writer, kind, cursor.beforeBuf, cursor.beforeStart, cursor.beforeEnd);
    change.previousEnd = writer.pos;
    return this.count - 1;
  }

  /** Truncates the batch to `count` changes. */
  cut(count: number): void {
    if (count < this.count) {
      this.writer.pos = this.at(count).start;
      this.count = count;
    }
  }

  clear(): void {
    this.count = 0;
    this.writer.pos = 0;
    if (this.writer.buf.length > KEPT_BYTES) {
      this.writer = new ByteWriter(0);
    }
  }

  #take(): EncodedChange {
    const change = this.#changes[this.count++];
    if (change !== undefined) {
      return change;
    }
    const made = {
      revision: 0,
      key: ROOT_KEY,
      isDelete: false,
      isLastOfRevision: false,
      start: 0,
      end: 0,
      previousEnd: 0,
    };
    this.#changes.push(made);
    return made;
  }
}

/** `u8 kind · u32 length · record · lease` (see LEASED_NODE). An `end` of 0 writes an absent node. */
function writeNode(
  writer: ByteWriter,
  kind: number,
  buf: Buffer,
  start: number,
  end: number,
): void {
  const isLeased = end > 0 && hasLease(start);
  const flagged = isLeased ? kind | LEASED_NODE : kind;
  writer.u8(end === 0 ? NodeKind.absent : flagged);
  writer.u32(end - start);
  writer.range(buf, start, end);
  if (isLeased) {
    writer.range(buf, start - LEASE_BYTES, start);
  }
}

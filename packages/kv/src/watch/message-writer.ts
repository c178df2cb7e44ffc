// Hot path: per event of a stream. Bench: bench/watch.bench.ts. No closures, no promises.
import { ByteWriter } from "@dt/codec";
import { leasedKind, writeLeaseField, writeRecordField } from "../command/node-record.ts";
import { MESSAGE_OPEN, WatchItem, writeByteKey } from "../command/watch/watch-message.ts";
import type { Node } from "../store/node.ts";
import type { ChangeBatch } from "./change-batch.ts";
import type { Watch } from "./watch.ts";

const FLAGS_BYTES = 1;
const KEPT_BYTES = 1 << 20;

/** Encodes watch messages, for one stream at a time. See `watch-message.ts` for the format. */
export class MessageWriter {
  writer: ByteWriter = new ByteWriter(KEPT_BYTES);

  constructor() {
    this.clear();
  }

  get isEmpty(): boolean {
    return this.writer.pos === FLAGS_BYTES;
  }

  get bytes(): number {
    return this.writer.pos;
  }

  /** Marks that the last revision continues in the next message. */
  leaveOpen(): void {
    this.writer.buf[0] = MESSAGE_OPEN;
  }

  clear(): void {
    if (this.writer.buf.length > KEPT_BYTES) {
      this.writer = new ByteWriter(KEPT_BYTES);
    }
    this.writer.pos = 0;
    this.writer.u8(0);
  }

  /** Writes the change at `position` for the watches that accept it. */
  event(batch: ChangeBatch, position: number, watches: readonly Watch[]): void {
    const change = batch.at(position);
    let count = 0;
    let wantsPrevious = false;
    for (const watch of watches) {
      if (watch.takes(change)) {
        count++;
        wantsPrevious ||= watch.wantsPrevious;
      }
    }
    if (count === 0) {
      return;
    }
    const { writer } = this;
    writer.u8(WatchItem.event);
    writer.u8(wantsPrevious ? 1 : 0);
    writer.varint(count);
    for (const watch of watches) {
      if (watch.takes(change)) {
        writer.varint(watch.id);
      }
    }
    const end = wantsPrevious ? change.previousEnd : change.end;
    writer.range(batch.writer.buf, change.start, end);
  }

  /** Writes a node of a watch's initial state. */
  state(id: number, node: Node): void {
    const { writer } = this;
    writer.u8(WatchItem.state);
    writer.varint(id);
    writeByteKey(writer, node.key);
    writer.u8(leasedKind(node));
    writeRecordField(writer, node);
    writeLeaseField(writer, node);
  }

  /** Writes an item that consists of a watch ID and a revision. */
  note(item: number, id: number, revision: number): void {
    this.writer.u8(item);
    this.writer.varint(id);
    this.writer.u64(revision);
  }

  source(id: number, incarnation: number, oldestRevision: number): void {
    this.note(WatchItem.source, id, incarnation);
    this.writer.u64(oldestRevision);
  }

  bookmark(revision: number): void {
    this.writer.u8(WatchItem.bookmark);
    this.writer.u64(revision);
  }

  ended(id: number, rejection: number, oldestRevision: number): void {
    this.writer.u8(WatchItem.ended);
    this.writer.varint(id);
    this.writer.u8(-rejection);
    this.writer.u64(oldestRevision);
  }

  denied(id: number, reason: string): void {
    this.writer.u8(WatchItem.denied);
    this.writer.varint(id);
    this.writer.lenUtf8(reason);
  }
}

import type { ByteReader, ByteWriter } from "@dt/codec";
import type { Node } from "../store/node.ts";
import type { KvEntry, KvKey } from "./read/list.ts";
import {
  leasedKind,
  nodeKind,
  NodeKind,
  readRecordField,
  writeLeaseField,
  writeRecordField,
  type KvNode,
} from "./node-record.ts";

/**
 * `u8 kind (0 absent, 1 value, 2 directory)`, then `u32 length · record` unless absent. If 16 is
 * added to the kind, `u64 lease` follows.
 */
export function writeNode(writer: ByteWriter, node: Node | null): void {
  if (node === null) {
    writer.u8(NodeKind.absent);
  } else {
    writer.u8(leasedKind(node));
    writeRecordField(writer, node);
    writeLeaseField(writer, node);
  }
}

export function readNode(reader: ByteReader): KvNode | null {
  const kind = reader.u8();
  return kind === NodeKind.absent ? null : readRecordField(reader, kind);
}

/** `u16 keyLength · key`, then the node (see `writeNode`), or only its kind if `isKeyOnly` is set. */
export function writeEntry(writer: ByteWriter, node: Node, isKeyOnly: boolean): void {
  const { length } = node.key;
  writer.u16(length);
  writer.ensure(length);
  writer.buf.write(node.key, writer.pos, "latin1");
  writer.pos += length;
  if (isKeyOnly) {
    writer.u8(nodeKind(node));
  } else {
    writeNode(writer, node);
  }
}

export function readEntry(reader: ByteReader): KvEntry {
  const key = reader.utf8(reader.u16());
  return { key, node: readNode(reader) as KvNode };
}

export function readKeyEntry(reader: ByteReader): KvKey {
  const key = reader.utf8(reader.u16());
  return { key, kind: reader.u8() === NodeKind.value ? "value" : "directory" };
}

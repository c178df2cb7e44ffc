import { createHash } from "node:crypto";
import { ByteWriter } from "@dt/codec";
import { ROOT_KEY, type ByteKey } from "./byte-key.ts";
import { DirectoryNode, type Node } from "./node.ts";
import { hasLease, LEASE_BYTES } from "./record.ts";
import type { TreeReader } from "./tree-reader.ts";
import { TreeWalk } from "./tree-walk.ts";
import type { Tree } from "./tree.ts";

/** A key range of a tree at one revision, from `after` (exclusive) to `to` (inclusive) in tree order. */
export interface TreePart {
  readonly revision: number;
  /** Bounds are latin1 strings with one character per key byte. Empty for the start of the tree. */
  readonly after: string;
  /** Empty for the end of the tree. */
  readonly to: string;
  /** The number of keys in the range. */
  readonly count: number;
}

/** A range with a hash of its keys, metadata, values and leases. */
export interface PartDigest extends TreePart {
  readonly digest: string;
}

/** Hashes the current state from the key after `after` until `maxBytes` is reached. */
export function digestNext(tree: Tree, after: string, maxBytes: number): PartDigest {
  return digestNodes(tree, tree.root, { after, to: ROOT_KEY, count: Infinity }, maxBytes);
}

/**
 * Hashes the same range on another replica. Equal contents give equal digests. Returns null if the
 * revision is not in the history.
 */
export function digestPart(tree: Tree, part: TreePart): PartDigest | null {
  const reader = tree.at(part.revision);
  return reader === null ? null : digestNodes(reader, tree.root, part, Infinity);
}

function digestNodes(
  reader: TreeReader,
  root: DirectoryNode,
  part: Omit<TreePart, "revision">,
  maxBytes: number,
): PartDigest {
  const [after, to] = [part.after as ByteKey, part.to as ByteKey];
  const walk = new TreeWalk(reader, root, after === ROOT_KEY ? null : after, true);
  const writer = new ByteWriter();
  const { revision, rules } = reader;
  let last: ByteKey = ROOT_KEY;
  let count = 0;
  // One extra key already proves a mismatch.
  while (writer.pos < maxBytes && count <= part.count) {
    const node = walk.next();
    if (node === null || (to !== ROOT_KEY && rules.compare(node.key, to) > 0)) {
      last = ROOT_KEY;
      break;
    }
    writeNode(writer, node);
    last = node.key;
    count++;
  }
  const digest = createHash("sha256").update(writer.buf.subarray(0, writer.pos)).digest("hex");
  return { revision, after, to: to === ROOT_KEY ? last : to, count, digest };
}

function writeNode(writer: ByteWriter, node: Node): void {
  const { key, recordBuf, recordStart, recordEnd } = node;
  const start = hasLease(recordStart) ? recordStart - LEASE_BYTES : recordStart;
  writer.u8(node instanceof DirectoryNode ? 1 : 0);
  writer.u16(key.length);
  writer.u32(recordEnd - start);
  writer.ensure(key.length);
  writer.pos += writer.buf.write(key, writer.pos, "latin1");
  writer.range(recordBuf, start, recordEnd);
}

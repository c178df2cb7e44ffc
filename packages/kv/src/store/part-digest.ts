import { createHash } from "node:crypto";
import { ByteWriter } from "@dt/codec";
import { ROOT_KEY, type ByteKey } from "./byte-key.ts";
import { DirectoryNode, type Node } from "./node.ts";
import { hasLease, LEASE_BYTES } from "./record.ts";
import type { TreeReader } from "./tree-reader.ts";
import { TreeWalk } from "./tree-walk.ts";
import type { Tree } from "./tree.ts";

/** A part of a tree at one revision: what comes behind `after`, up to `to`, in the order of the tree. */
export interface TreePart {
  readonly revision: number;
  /** Keys with one character for each byte. Empty for the begin. */
  readonly after: string;
  /** Empty for the end. */
  readonly to: string;
  /** Keys in it. */
  readonly count: number;
}

/** Of every key in a part, with its fields, value and lease. */
export interface PartDigest extends TreePart {
  readonly digest: string;
}

/** The part that begins behind `after`, as it is now, and ends when it has `maxBytes`. */
export function digestNext(tree: Tree, after: string, maxBytes: number): PartDigest {
  return digestNodes(tree, tree.root, { after, to: ROOT_KEY, count: Infinity }, maxBytes);
}

/**
 * The same part of another replica's tree, whose digest is the same if both hold the same. Null where the history does not have
 * the revision.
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
  // One key more than there should be tells as much as all that follow.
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

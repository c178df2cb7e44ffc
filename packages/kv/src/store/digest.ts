import { createHash } from "node:crypto";
import { hasDefaultLimits } from "./history/history-limits.ts";
import type { Lease } from "./leases.ts";
import { DirectoryNode, type Node } from "./node.ts";
import { hasLease, LEASE_BYTES } from "./record.ts";
import { TreeWalk } from "./tree-walk.ts";
import type { Tree } from "./tree.ts";

const LENGTHS_BYTES = 9;

/**
 * Returns a hexadecimal SHA-256 hash of all nodes in tree order, the revision, the leases and the history
 * limits. Replicas that have applied the same entries have the same digest. Walks the whole tree.
 */
function digestTree(tree: Tree): string {
  const hash = createHash("sha256");
  const lengths = Buffer.alloc(LENGTHS_BYTES);
  const walk = new TreeWalk(tree, tree.root, null, true);
  for (let node: Node | null = tree.root; node !== null; node = walk.next()) {
    lengths.writeUInt32BE(node.key.length, 0);
    lengths.writeUInt32BE(node.valueLength, 4);
    lengths[8] = node instanceof DirectoryNode ? 1 : 0;
    hash.update(lengths).update(node.key, "latin1");
    // Include the lease ID, which precedes the record.
    const start = hasLease(node.recordStart) ? node.recordStart - LEASE_BYTES : node.recordStart;
    hash.update(node.recordBuf.subarray(start, node.recordEnd));
  }
  const { leases } = tree;
  const { limits } = tree.history;
  const ids = Array.from(leases.all(), describeLease).toSorted().join();
  return hash
    .update(String(tree.revision))
    .update(leases.generation === 0 ? "" : `${leases.generation} ${ids}`)
    .update(hasDefaultLimits(limits) ? "" : JSON.stringify(limits))
    .digest("hex");
}

function describeLease({ id, generation, ttlMs, remainingMs }: Lease): string {
  return `${id} ${generation} ${ttlMs} ${remainingMs}`;
}

/** Returns the digest of a tree and its cluster metadata. Metadata that was never written is left out. */
export function digestTrees(tree: Tree, directory: Tree | null): string {
  const digest = digestTree(tree);
  return directory === null || directory.revision === 0
    ? digest
    : createHash("sha256").update(digest).update(digestTree(directory)).digest("hex");
}

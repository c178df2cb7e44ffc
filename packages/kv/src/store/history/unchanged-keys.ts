import type { ByteKey } from "../byte-key.ts";
import type { Tree } from "../tree.ts";

/** The check runs in one turn, so a prefix with more keys counts as changed. */
const MAX_KEYS = 10_000;

/**
 * Whether a key or a prefix of a flat store provably had no change from revision `from` up to the history's floor. A watch
 * can then continue at the floor. False for a revision that a client has compacted.
 */
export function isUnchangedBeforeFloor(
  tree: Tree,
  key: ByteKey,
  isPrefix: boolean,
  from: number,
): boolean {
  const { history } = tree;
  const before = tree.at(history.floor - 1);
  if (
    before === null ||
    from < history.compactedBelow ||
    history.mayHaveDeleted(key, isPrefix, from)
  ) {
    return false;
  }
  if ((before.find(key)?.modRevision ?? 0) >= from) {
    return false;
  }
  if (!isPrefix) {
    return true;
  }
  const walk = before.walk(tree.root, key);
  for (let count = 0; count <= MAX_KEYS; count++) {
    const node = walk.next();
    if (node === null || !node.key.startsWith(key)) {
      return true;
    }
    if (node.isInTree && node.modRevision >= from) {
      return false;
    }
  }
  return false;
}

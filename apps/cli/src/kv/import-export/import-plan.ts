import type { KvClient, KvNode } from "@dt/kv";
import { EMPTY_LIST_TEXT } from "@dt/kv/internal";
import type { StoredNode } from "@dt/server/internal";
import { hasLeasedParent, leasedKeys, parentsOf } from "../leased-keys.ts";
import { isItemKey, shapeOf, type DocumentShape } from "./document-shape.ts";
import { readHeld } from "./read-held.ts";

export interface Change {
  readonly key: string;
  readonly before: Buffer | null;
  readonly after: Buffer | null;
}

/** The changes that an import makes to the store. */
export interface ImportPlan {
  /** The nodes to write. */
  readonly nodes: readonly StoredNode[];
  /** The stored nodes that the document was compared with. */
  readonly held: ReadonlyMap<string, KvNode>;
  /** Keys of the document that are not written, because they belong to a lease. */
  readonly leased: readonly string[];
  /** New and changed values and new directories, in document order. `before` is null for a new key. */
  readonly changes: readonly Change[];
  readonly unchanged: number;
  /** Stored keys to remove: values, and directories that contain none of those values. */
  readonly missing: readonly Change[];
  /** Keys to remove that conflict with a value or directory of the document, deepest first. */
  readonly inTheWay: readonly string[];
  /** All other keys to remove, including emptied directories, deepest first. */
  readonly leftOver: readonly string[];
  /** Stored keys that conflict with the document, and that only `--prune` removes. */
  readonly conflicts: readonly string[];
  /** The conflicts that the store would not reject: map keys where the document has a list. */
  readonly mixed: readonly string[];
}

/** The key of a lock's holder or waiter, which exports of earlier versions contain. */
const LOCK_KEY = /@lock-[\da-f]{16}$/u;

/**
 * Compares a document with the store. The document replaces each stored list that it defines. With `prunes`, it
 * replaces everything below the prefix. Keys that belong to a lease are neither written nor removed.
 */
export async function planImport(
  store: KvClient,
  document: readonly StoredNode[],
  prefix: string,
  prunes: boolean,
): Promise<ImportPlan> {
  const shape = shapeOf(document, prefix);
  const { directories, lists, values } = shape;
  const held = await readHeld(store, prefix, shape, prunes);
  const isAllLeased = await hasLeasedParent(store, prefix);
  const leased = isAllLeased ? new Set(held.keys()) : leasedKeys(held);
  const isLeased = ({ key }: StoredNode): boolean =>
    isAllLeased ||
    LOCK_KEY.test(key) ||
    (leased.size > 0 && [key, ...parentsOf(key)].some((each) => leased.has(each)));
  const nodes = document.filter((node) => !isLeased(node));
  const changes = nodes.flatMap((node) => changeOf(node, held.get(node.key)));

  const kept = new Set([...leased].flatMap((key) => [key, ...parentsOf(key)]));
  const absent = [...held]
    .filter(
      ([key, { kind }]) => !(kind === "value" ? values : directories).has(key) && !kept.has(key),
    )
    .map(([key, node]): Change => ({ key, before: valueOf(node), after: null }));
  const isRemoved = prunes ? () => true : replacedByLists(held, shape, prefix);
  const removed = absent.filter(isRemoved);
  const staying = absent.filter((change) => !isRemoved(change)).map(({ key }) => key);
  const filled = new Set(removed.map(({ key }) => parentsOf(key)[0]));
  const deepestFirst = removed.map(({ key }) => key).toReversed();
  const isInTheWay = (key: string): boolean =>
    values.has(key) || directories.has(key) || parentsOf(key).some((parent) => values.has(parent));
  const isMixed = (key: string): boolean => !isInTheWay(key) && lists.has(parentsOf(key)[0] ?? "");
  return {
    nodes,
    held,
    leased: document.filter(isLeased).map(({ key }) => key),
    changes,
    unchanged: nodes.length - changes.length,
    missing: removed.filter(({ key }) => !filled.has(key)),
    inTheWay: deepestFirst.filter(isInTheWay),
    leftOver: deepestFirst.filter((key) => !isInTheWay(key)),
    conflicts: staying.filter((key) => isInTheWay(key) || isMixed(key)).toReversed(),
    mixed: staying.filter(isMixed),
  };
}

function valueOf(node: KvNode): Buffer | null {
  return node.kind === "value" ? node.value : null;
}

/** Returns nothing if the store has the node already. */
function changeOf(node: StoredNode, stored: KvNode | undefined): Change[] {
  const before = stored === undefined ? null : valueOf(stored);
  const after = node.kind === "value" ? Buffer.from(node.value) : null;
  const isSame = after === null ? stored?.kind === "directory" : before?.equals(after) === true;
  return isSame ? [] : [{ key: node.key, before, after }];
}

/** Returns a test for the stored keys that must go because a list is one value, in the store or in the document. */
function replacedByLists(
  held: ReadonlyMap<string, KvNode>,
  { directories, lists, values }: DocumentShape,
  prefix: string,
): (change: Change) => boolean {
  const children = Map.groupBy(held.keys(), (key) => parentsOf(key)[0] ?? "");
  const stored = new Set(
    [...children].filter(([, keys]) => keys.every(isItemKey)).map(([key]) => key),
  );
  const isReplaced = (key: string): boolean =>
    lists.has(key) || (stored.has(key) && (key === "" || values.has(key) || directories.has(key)));
  const isReplacedItem = (key: string): boolean =>
    key.length > prefix.length && isItemKey(key) && isReplaced(parentsOf(key)[0] ?? "");
  return ({ key, before }) =>
    [key, ...parentsOf(key)].some(isReplacedItem) ||
    (before === null
      ? values.has(key) && stored.has(key)
      : lists.has(key) || (directories.has(key) && before.toString() === EMPTY_LIST_TEXT));
}

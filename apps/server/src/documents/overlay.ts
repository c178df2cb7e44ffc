import { isTreeMap, type MapKey, type Tree } from "./tree.ts";

/**
 * Merges two documents. Maps are merged recursively, and otherwise `upper` wins. `onReplaced`
 * receives each overridden path. With `keepsSections`, a null does not replace a map.
 */
export function overlay(
  lower: Tree,
  upper: Tree,
  onReplaced: (path: string) => void,
  keepsSections = false,
  path = "",
): Tree {
  if (keepsSections && upper === null && isTreeMap(lower)) {
    return lower;
  }
  if (!isTreeMap(lower) || !isTreeMap(upper)) {
    onReplaced(path);
    return upper;
  }
  const joined = new Map<MapKey, Tree>(lower);
  for (const [key, child] of upper) {
    const below = lower.get(key);
    const childPath = path === "" ? String(key) : `${path}/${String(key)}`;
    joined.set(
      key,
      below === undefined ? child : overlay(below, child, onReplaced, keepsSections, childPath),
    );
  }
  return joined;
}

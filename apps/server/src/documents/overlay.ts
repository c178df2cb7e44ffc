import { keepType, overlayLayers } from "@dt/kv/internal";
import { BLANK, isTreeMap, type MapKey, type Tree } from "./tree.ts";

/** Merges one or more documents by `overlayLayers`. `onReplaced` receives each overridden path, and the index of the document that overrides it. */
export function overlay(
  documents: readonly Tree[],
  onReplaced: (path: string, index: number) => void,
): Tree {
  return overlayLayers<MapKey, Tree>(documents, {
    sectionOf: (tree) => (isTreeMap(tree) ? tree : null),
    toSection: (map) => map,
    isBlank: (tree) => tree === BLANK,
    replace(earlier, later) {
      const isTyped = typeof earlier === "number" || typeof earlier === "boolean";
      const old = isTyped ? Buffer.from(String(earlier)) : earlier;
      return Buffer.isBuffer(later) && Buffer.isBuffer(old) ? keepType(later, old) : later;
    },
    onReplaced: (path, index) => onReplaced(path.map(String).join("/"), index),
  });
}

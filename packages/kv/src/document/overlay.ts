/** How `overlayLayers` reads and builds the nodes of a document. */
export interface LayerRules<K, T> {
  /** Returns the entries of a map, and null for a list or a value. */
  sectionOf(node: T): ReadonlyMap<K, T> | null;
  toSection(entries: Map<K, T>): T;
  /** Whether the node is an empty YAML value, such as a section whose lines are all commented out. */
  isBlank?(node: T): boolean;
  /** Returns what takes the place of `earlier`. Default: `later`. */
  replace?(earlier: T, later: T): T;
  /** Receives each path at which a layer replaces a node, and the index of that layer. */
  onReplaced?(path: readonly K[], layer: number): void;
}

type Layered<T> = readonly [node: T, layer: number];

/**
 * Merges one or more documents in linear time, and changes none of them. Maps are merged key by key, and a blank leaves a map as
 * it is. Otherwise the last layer wins, so a list is replaced whole.
 */
export function overlayLayers<K, T>(layers: readonly T[], rules: LayerRules<K, T>): T {
  const path: K[] = [];
  const merge = (nodes: readonly Layered<T>[]): T => {
    let [winner] = nodes[0] as Layered<T>;
    let sections: Layered<ReadonlyMap<K, T>>[] = [];
    for (const [i, [node, layer]] of nodes.entries()) {
      const section = rules.sectionOf(node);
      if (sections.length === 0 || (section === null && rules.isBlank?.(node) !== true)) {
        [winner, sections] = [rules.replace?.(winner, node) ?? node, []];
        if (i > 0) {
          rules.onReplaced?.(path, layer);
        }
      }
      if (section !== null) {
        sections.push([section, layer]);
      }
    }
    return sections.length <= 1 ? winner : rules.toSection(mergeSections(sections));
  };
  const mergeSections = (sections: readonly Layered<ReadonlyMap<K, T>>[]): Map<K, T> => {
    const children = new Map<K, Layered<T>[]>();
    for (const [section, layer] of sections) {
      section.forEach((child, key) => children.getOrInsert(key, []).push([child, layer]));
    }
    const merged = new Map<K, T>();
    for (const [key, nodes] of children) {
      path.push(key);
      merged.set(key, merge(nodes));
      path.pop();
    }
    return merged;
  };
  return merge(layers.map((node, layer) => [node, layer]));
}

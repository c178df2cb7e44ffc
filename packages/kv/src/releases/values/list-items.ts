// A list item has no name, so only its position and its other fields tell whose secret it holds.
import { fold, hasContent, isSecret } from "./secrets.ts";
import type { StoredValues } from "./stored-values.ts";

const INDEX = /\/@\d+(?=\/|$)|\[\d+\]/gu;

/** A list and one of its items, as prefixes of a key. */
interface Item {
  readonly list: string;
  readonly item: string;
}

/** The fields of each item as one text, by the names of the list and of the item. */
type Lists = Map<string, Map<string, string>>;

/** Returns the list items on the path to a key, outermost first. */
export function itemsOn(key: string): Item[] {
  return [...key.matchAll(INDEX)].map(({ 0: text, index }) => ({
    list: key.slice(0, index),
    item: key.slice(0, index + text.length),
  }));
}

/**
 * Returns each of `keys` that is inside a list item which may be another one in `after`, with that item. An item is the same if its fields
 * other than secrets are unchanged. Items with equal fields also need a list of unchanged length.
 */
export function changedItems(
  keys: readonly string[],
  before: StoredValues,
  after: StoredValues,
  secrets: readonly string[],
): Map<string, string> {
  // A secret list is kept whole.
  const itemsOf = (key: string): Item[] =>
    itemsOn(key).filter(({ list }) => !isSecret(list, secrets));
  const names = new Set(keys.flatMap(itemsOf).map(({ list }) => nameOf(list)));
  if (names.size === 0) {
    return new Map();
  }
  const [old, next] = [listsIn(before, names, secrets), listsIn(after, names, secrets)];
  const same = new Set([...old].flatMap(([list, items]) => sameItems(items, next.get(list))));
  return new Map(
    keys.flatMap((key) => {
      const changed = itemsOf(key).find(({ item }) => !same.has(nameOf(item)));
      return changed === undefined ? [] : [[key, changed.item]];
    }),
  );
}

function sameItems(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string> = new Map(),
): string[] {
  const counts = [before, after].map((items) => Map.groupBy(items.values(), (fields) => fields));
  const isUnique = (fields: string): boolean =>
    counts.every((each) => each.get(fields)?.length === 1);
  return [...before]
    .filter(([item, fields]) => after.get(item) === fields)
    .filter(([, fields]) => before.size === after.size || isUnique(fields))
    .map(([item]) => item);
}

/** A field counts for the innermost of the lists in `names`, so that a nested list can grow. */
function listsIn(
  values: StoredValues,
  names: ReadonlySet<string>,
  secrets: readonly string[],
): Lists {
  const lists = new Map<string, Map<string, string[]>>();
  for (const [key, value] of values) {
    const items = itemsOn(key).filter(({ list }) => names.has(nameOf(list)));
    for (const [i, { list, item }] of items.entries()) {
      const fields = lists.getOrInsert(nameOf(list), new Map()).getOrInsert(nameOf(item), []);
      if (i === items.length - 1 && hasContent(value) && !isSecret(key, secrets)) {
        fields.push(`${nameOf(key).slice(nameOf(item).length)}=${value?.toString("base64")}`);
      }
    }
  }
  return new Map(
    Array.from(lists, ([list, items]) => [
      list,
      new Map(Array.from(items, ([item, fields]) => [item, fields.toSorted().join()])),
    ]),
  );
}

/** The same for `users/@0/name` and `users[0].name`. */
function nameOf(key: string): string {
  return fold(key).join("/");
}

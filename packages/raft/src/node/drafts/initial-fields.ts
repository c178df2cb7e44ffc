import { type Fields, isObject } from "./access.ts";

/** The fields of initial states, as the log stores them. The name of a plain object comes with the object's own fields. */
export type FieldTree = readonly FieldEntry[];
type FieldEntry = string | readonly [name: string, fields: FieldTree];

export interface FieldPath {
  readonly parents: readonly string[];
  readonly name: string;
}

/** The objects inside an object that the state has in several places are listed only in the first one. */
export function fieldsOf(state: unknown, seen: Set<object> = new Set()): FieldTree {
  if (!isPlain(state)) {
    return [];
  }
  if (seen.has(state)) {
    return Object.keys(state);
  }
  seen.add(state);
  return Object.entries(state).map(([name, value]) =>
    isPlain(value) ? [name, fieldsOf(value, seen)] : name,
  );
}

export function nameOf(entry: FieldEntry): string {
  return typeof entry === "string" ? entry : entry[0];
}

/**
 * Returns the fields of both trees, or `known` itself if it has all. `added` receives the new fields of the objects that `known` has.
 * It receives none inside a field that was no plain object, because a migration may have converted a collection that has lost them.
 */
export function mergeFields(
  known: FieldTree,
  own: FieldTree,
  added: FieldPath[],
  parents: readonly string[] = [],
): FieldTree {
  const merged = new Map(known.map((entry) => [nameOf(entry), entry]));
  let isChanged = false;
  for (const entry of own) {
    const name = nameOf(entry);
    const old = merged.get(name);
    let next = old ?? entry;
    if (old === undefined) {
      added.push({ parents, name });
    } else if (typeof entry !== "string" && typeof old === "string") {
      next = entry;
    } else if (typeof entry !== "string" && typeof old !== "string") {
      const fields = mergeFields(old[1], entry[1], added, [...parents, name]);
      next = fields === old[1] ? old : [name, fields];
    }
    isChanged ||= next !== old;
    merged.set(name, next);
  }
  return isChanged ? [...merged.values()] : known;
}

/** Returns the plain object that `parents` lead to in a state or its draft. Returns null if a write has deleted or replaced it. */
export function objectAt(state: object, parents: readonly string[]): Fields | null {
  let object: unknown = state;
  for (const parent of parents) {
    object = isPlain(object) && Object.hasOwn(object, parent) ? object[parent] : null;
  }
  return isPlain(object) ? object : null;
}

/** Unlike `kindOf`, it also accepts a draft's view of such an object. */
function isPlain(value: unknown): value is Fields {
  return isObject(value) && (Object.getPrototypeOf(value) ?? Object.prototype) === Object.prototype;
}

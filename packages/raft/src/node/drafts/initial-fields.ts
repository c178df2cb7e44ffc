import { type Fields, isObject } from "./access.ts";

/** A field of an initial state, or of a plain object that plain objects lead to from there. */
export interface InitialField {
  /** The name of a top-level field, or the JSON of a nested field's path. It is in the log. */
  readonly id: string;
  readonly parents: readonly string[];
  readonly name: string;
  readonly value: unknown;
}

/** Lists the fields of a state. With `known`, it lists only the other ones, and not the fields inside them. */
export function fieldsOf(state: object, known?: ReadonlySet<string>): InitialField[] {
  const found: InitialField[] = [];
  const objects = new Map<Fields, readonly string[]>(isPlain(state) ? [[state, []]] : []);
  for (const [object, parents] of objects) {
    for (const [name, value] of Object.entries(object)) {
      const path = [...parents, name];
      const id = parents.length === 0 ? name : JSON.stringify(path);
      if (known?.has(id) !== true) {
        found.push({ id, parents, name, value });
      }
      if (known?.has(id) !== false && isPlain(value)) {
        objects.getOrInsert(value, path);
      }
    }
  }
  return found;
}

/** Returns the object of `state` that lacks the field. Returns null if it has the field, or if a write has deleted or replaced it. */
export function objectWithout(state: object, { parents, name }: InitialField): Fields | null {
  let object: unknown = state;
  for (const parent of parents) {
    object = isPlain(object) && Object.hasOwn(object, parent) ? object[parent] : null;
  }
  return isPlain(object) && !Object.hasOwn(object, name) ? object : null;
}

/** Unlike `kindOf`, it also accepts a draft's view of such an object. */
function isPlain(value: unknown): value is Fields {
  return isObject(value) && (Object.getPrototypeOf(value) ?? Object.prototype) === Object.prototype;
}

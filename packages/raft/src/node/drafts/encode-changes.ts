// Hot path: per write. Bench: apps/bench service. docs/internals/log-format.md has the format.
import { classOf, getterProblem, problemOf, SAFE_DEPTH, TOO_DEEP } from "../objects/state-check.ts";
import { ABSENT, bytesOf, isObject, Kind, kindOf, propertyProblem } from "./access.ts";
import type { Draft } from "./draft.ts";
import type { Reached } from "./reached.ts";

/** The objects that a write has used or created, and its changes. It is JSON. */
export type Changes = readonly [objects: readonly unknown[][], changes: readonly unknown[][]];

/** The first element of an object's description, unless that is the class of a typed array. */
export const Tag = {
  value: "v",
  key: "k",
  object: "o",
  array: "a",
  sparseArray: "h",
  map: "m",
  set: "s",
  date: "d",
} as const;

/** Numbers the items of an array, or the keys of a map or a set, as far as needed. */
class Positions {
  readonly #seen = new Map<unknown, number>();
  readonly #rest: Iterator<unknown>;
  #count = 0;

  constructor(items: Iterator<unknown>) {
    this.#rest = items;
  }

  of(item: object): number {
    while (!this.#seen.has(item)) {
      const next = this.#rest.next();
      if (next.done === true) {
        throw new TypeError("the state has changed outside this write");
      }
      this.#seen.set(next.value, this.#count++);
    }
    return this.#seen.get(item) as number;
  }
}

/** Encodes the changes of a draft. Call it after they are undone: an existing object is named by its place before the write. */
export class ChangeEncoder {
  readonly #draft: Draft;
  readonly #toError: (problem: string) => Error;
  readonly #objects: unknown[][] = [];
  /** The ids of the new objects. */
  #created: Map<object, number> | null = null;
  #positions: Map<Reached, Positions> | null = null;

  /** `toError` receives the reason why a snapshot could not hold a value. */
  constructor(draft: Draft, toError: (problem: string) => Error) {
    this.#draft = draft;
    this.#toError = toError;
    draft.root.id = 0;
  }

  encode(): Changes {
    const changes = this.#draft.changes.map((change) => {
      const encoded: unknown[] = [change[0], this.#idOf(change[1])];
      for (let at = 2; at < change.length; at++) {
        encoded.push(this.#encode(change[at]));
      }
      return encoded;
    });
    if (this.#created !== null) {
      this.#describeCreated(this.#created);
    }
    return [this.#objects, changes];
  }

  /** The map grows meanwhile, one level of nesting after the other. */
  #describeCreated(created: ReadonlyMap<object, number>): void {
    let [count, depth, levelEnd] = [0, 0, 0];
    for (const [value, id] of created) {
      if (count++ === levelEnd) {
        levelEnd = created.size;
        if (++depth > SAFE_DEPTH) {
          throw this.#toError(TOO_DEEP);
        }
      }
      this.#objects[id - 1] = this.#describe(value);
    }
  }

  #encode(value: unknown): unknown {
    switch (typeof value) {
      case "number":
        if (Object.is(value, -0)) {
          return ["number", "-0"];
        }
        return Number.isFinite(value) ? value : ["number", String(value)];
      case "bigint":
        return ["bigint", String(value)];
      case "undefined":
        return [];
      case "object":
        return value === null ? null : [this.#idOfValue(value)];
      case "string":
      case "boolean":
        return value;
      default:
        throw this.#toError(problemOf(value) as string);
    }
  }

  #idOfValue(value: object): number {
    const reached = this.#draft.find(value);
    if (reached !== undefined) {
      return this.#idOf(reached);
    }
    const created = (this.#created ??= new Map<object, number>());
    const id = created.get(value) ?? this.#objects.push([]);
    created.set(value, id);
    return id;
  }

  /** An object is described after its parent and its key. */
  #idOf(reached: Reached): number {
    if (reached.id < 0) {
      const path = [];
      for (let each = reached; each.id < 0; each = each.parent as Reached) {
        path.push(each);
      }
      for (let each = path.pop(); each !== undefined; each = path.pop()) {
        each.id = this.#objects.push(this.#placeOf(each));
      }
    }
    return reached.id;
  }

  #placeOf(reached: Reached): unknown[] {
    const { target, key } = reached;
    const parent = reached.parent as Reached;
    if (key === ABSENT) {
      return [Tag.key, parent.id, this.#positionIn(parent, target)];
    }
    // The write may have moved the items of an array before it reached this one.
    const hasMoved =
      parent.kind === Kind.array && (parent.target as unknown[])[key as number] !== target;
    return [Tag.value, parent.id, hasMoved ? this.#positionIn(parent, target) : this.#encode(key)];
  }

  #positionIn(parent: Reached, item: object): number {
    const { target, kind } = parent;
    const all = (this.#positions ??= new Map<Reached, Positions>());
    const positions =
      all.get(parent) ??
      new Positions(
        kind === Kind.array
          ? (target as unknown[]).values()
          : this.#draft.journal.keys(target, kind),
      );
    all.set(parent, positions);
    return positions.of(item);
  }

  #describe(value: object): unknown[] {
    const kind = kindOf(value);
    const problem = propertyProblem(value, kind);
    if (problem !== null) {
      throw this.#toError(`it contains ${problem}`);
    }
    switch (kind) {
      case Kind.object:
        return this.#withProperties([Tag.object], value, Object.keys(value));
      case Kind.array:
        return this.#describeArray(value as unknown[]);
      case Kind.map:
        return this.#withItems([Tag.map], [...(value as Map<unknown, unknown>)].flat());
      case Kind.set:
        return this.#withItems([Tag.set], value as Set<unknown>);
      case Kind.date:
        return [Tag.date, this.#encode((value as Date).getTime())];
      case Kind.bytes:
        return [classOf(value), bytesOf(value).toString("base64")];
      case Kind.other:
        throw this.#toError(problemOf(value) as string);
    }
  }

  #describeArray(array: unknown[]): unknown[] {
    const { length } = array;
    const keys = Object.keys(array);
    return keys.length === length && (length === 0 || keys.at(-1) === String(length - 1))
      ? this.#withItems([Tag.array], array)
      : this.#withProperties([Tag.sparseArray, "length", length], array, keys);
  }

  #withItems(description: unknown[], items: Iterable<unknown>): unknown[] {
    for (const item of items) {
      description.push(this.#encode(item));
    }
    return description;
  }

  #withProperties(description: unknown[], value: object, keys: readonly string[]): unknown[] {
    for (const key of keys) {
      const property: unknown = Object.getOwnPropertyDescriptor(value, key);
      if (!isObject(property) || !("value" in property)) {
        throw this.#toError(getterProblem(key));
      }
      description.push(key, this.#encode(property.value));
    }
    return description;
  }
}

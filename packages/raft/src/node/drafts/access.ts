// Hot path: per change. Bench: apps/bench service.
import { isDeepStrictEqual } from "node:util";
import { classOf, problemOf } from "../objects/state-check.ts";

/** The kinds of object in a state. A snapshot would not restore an `other`. */
export const Kind = { object: 0, array: 1, map: 2, set: 3, date: 4, bytes: 5, other: 6 } as const;
export type Kind = (typeof Kind)[keyof typeof Kind];

/** Stands for the value of a missing key. */
export const ABSENT: unique symbol = Symbol("absent");

export type Fields = Record<PropertyKey, unknown>;
type AnyMap = Map<unknown, unknown>;

const KINDS: Readonly<Record<string, Kind>> = {
  Object: Kind.object,
  Array: Kind.array,
  Map: Kind.map,
  Set: Kind.set,
  Date: Kind.date,
};
/** More arguments in one call could overflow the stack. */
const MAX_SPREAD = 10_000;

export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

export function kindOf(value: object): Kind {
  switch (Object.getPrototypeOf(value)) {
    case Object.prototype:
      return Kind.object;
    case Array.prototype:
      return Kind.array;
    case Map.prototype:
      return Kind.map;
    default:
      return problemOf(value) === null ? (KINDS[classOf(value)] ?? Kind.bytes) : Kind.other;
  }
}

export function bytesOf(view: object): Buffer {
  const { buffer, byteOffset, byteLength } = view as ArrayBufferView;
  return Buffer.from(buffer, byteOffset, byteLength);
}

/** Describes a property of a map, a set, a date or a typed array, which a snapshot would drop. Null if there is none. */
export function propertyProblem(value: object, kind: Kind): string | null {
  // `Object.keys` would create a string for each index of a typed array.
  const isBare =
    kind <= Kind.array ||
    kind === Kind.other ||
    (kind === Kind.bytes && isDeepStrictEqual(value, (value as Uint8Array).subarray()));
  const count = kind === Kind.bytes ? (value as Uint8Array).length : 0;
  const key = isBare ? undefined : Object.keys(value)[count];
  return key === undefined ? null : describeProperty(classOf(value), key);
}

export function describeProperty(type: string, key: string | symbol): string {
  const advice = type === "Map" ? "; add an entry with set()" : "";
  return `an instance of ${type} with the property ${String(key)}, which a snapshot cannot store${advice}`;
}

/**
 * Reads and changes the objects of a state. The value of a set's member is the member. The value of a date is its time. The key of a typed
 * array is a byte offset, and its value has the bytes from there.
 */
export class Access {
  /** Returns `ABSENT` unless the object, array, map or set has the key as its own. */
  get(target: object, kind: Kind, key: unknown): unknown {
    if (kind === Kind.map) {
      const value = (target as AnyMap).get(key);
      return value !== undefined || (target as AnyMap).has(key) ? value : ABSENT;
    }
    if (kind === Kind.set) {
      return (target as Set<unknown>).has(key) ? key : ABSENT;
    }
    return Object.hasOwn(target, key as string) ? (target as Fields)[key as string] : ABSENT;
  }

  /** The keys of an object, a map or a set. Those of a map or a set reflect changes during the iteration. */
  keys(target: object, kind: Kind): IterableIterator<unknown> {
    return kind === Kind.object ? Object.keys(target).values() : (target as AnyMap).keys();
  }

  set(target: object, kind: Kind, key: unknown, value: unknown): void {
    if (kind === Kind.map) {
      (target as AnyMap).set(key, value);
    } else if (kind === Kind.set) {
      (target as Set<unknown>).add(key);
    } else if (kind === Kind.date) {
      (target as Date).setTime(value as number);
    } else if (kind === Kind.bytes) {
      bytesOf(target).set(value as Buffer, key as number);
    } else if (key === "__proto__") {
      // An assignment would replace the prototype.
      const property = { value, writable: true, enumerable: true, configurable: true };
      Object.defineProperty(target, key, property);
    } else {
      (target as Fields)[key as string] = value;
    }
  }

  delete(target: object, kind: Kind, key: unknown): void {
    if (kind === Kind.map || kind === Kind.set) {
      (target as AnyMap).delete(key);
    } else {
      Reflect.deleteProperty(target, key as string);
    }
  }

  clear(target: object, _kind: Kind): void {
    (target as AnyMap).clear();
  }

  /** Like `Array.prototype.splice`, for a range within the array. Holes in `items` stay holes. */
  splice(array: unknown[], start: number, count: number, items: readonly unknown[]): unknown[] {
    const removed = start === 0 && count === 1 ? shift(array) : array.splice(start, count);
    for (let at = 0; at < items.length; at += MAX_SPREAD) {
      const part = items.length > MAX_SPREAD ? items.slice(at, at + MAX_SPREAD) : items;
      array.splice(start + at, 0, ...part);
    }
    for (let at = 0; at < items.length; at++) {
      if (!(at in items)) {
        Reflect.deleteProperty(array, start + at);
      }
    }
    return removed;
  }
}

/** V8 can shift an array without moving its elements. */
function shift(array: unknown[]): unknown[] {
  const removed = array.slice(0, 1);
  array.shift();
  return removed;
}

/** Makes permanent changes. */
export const DIRECT: Access = new Access();

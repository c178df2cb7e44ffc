// Hot path: per write. Bench: apps/bench service. docs/internals/log-format.md has the format.
import { type Access, DIRECT, isObject, Kind, kindOf } from "./access.ts";
import { Op } from "./draft.ts";
import { type Changes, Tag } from "./encode-changes.ts";

type Views = Record<string, new (buffer: ArrayBuffer) => object>;

/** Applies changes to a state that equals the one on which they were made. It runs none of the user's code. */
export function replayChanges(state: object, [described, changes]: Changes, access: Access): void {
  const objects = [state];
  let keys: Map<object, { readonly seen: unknown[]; readonly rest: Iterator<unknown> }> | undefined;
  for (const description of described) {
    const [tag, id, key] = description;
    if (tag !== Tag.value && tag !== Tag.key) {
      objects.push(create(description));
      continue;
    }
    const parent = objects[id as number] as object;
    if (tag === Tag.value) {
      objects.push(existing(access.get(parent, kindOf(parent), decode(key, objects))));
      continue;
    }
    const listed = keys?.get(parent) ?? { seen: [], rest: access.keys(parent, kindOf(parent)) };
    (keys ??= new Map()).set(parent, listed);
    while (listed.seen.length <= (key as number)) {
      listed.seen.push(listed.rest.next().value);
    }
    objects.push(existing(listed.seen[key as number]));
  }
  for (let at = 0; at < described.length; at++) {
    fill(objects[at + 1] as object, described[at] as unknown[], objects);
  }
  for (const change of changes) {
    apply(change, objects, access);
  }
}

function existing(value: unknown): object {
  if (!isObject(value)) {
    throw new Error("the state lacks an object that the leader's write has used");
  }
  return value;
}

function decode(value: unknown, objects: readonly object[]): unknown {
  if (!Array.isArray(value)) {
    return value;
  }
  const [first, text] = value as [unknown, string];
  if (typeof first === "number") {
    return objects[first];
  }
  if (first === undefined) {
    return undefined;
  }
  return first === "bigint" ? BigInt(text) : Number(text);
}

function create([tag, data]: readonly unknown[]): object {
  switch (tag) {
    case Tag.object:
      return {};
    case Tag.array:
    case Tag.sparseArray:
      return [];
    case Tag.map:
      return new Map();
    case Tag.set:
      return new Set();
    case Tag.date:
      return new Date(decode(data, []) as number);
    default: {
      const { buffer } = new Uint8Array(Buffer.from(data as string, "base64"));
      const View = (globalThis as unknown as Views)[tag as string] as Views[string];
      return tag === "Buffer" ? Buffer.from(buffer) : new View(buffer);
    }
  }
}

/** Gives a new object its contents. */
function fill(target: object, description: readonly unknown[], objects: readonly object[]): void {
  const [tag] = description;
  if (tag === Tag.array || tag === Tag.set) {
    for (let at = 1; at < description.length; at++) {
      const item = decode(description[at], objects);
      DIRECT.set(target, kindOf(target), tag === Tag.set ? item : at - 1, item);
    }
  } else if (tag === Tag.object || tag === Tag.sparseArray || tag === Tag.map) {
    const kind = kindOf(target);
    for (let at = 1; at < description.length; at += 2) {
      const key = decode(description[at], objects);
      DIRECT.set(target, kind, key, decode(description[at + 1], objects));
    }
  }
}

function apply(change: readonly unknown[], objects: readonly object[], access: Access): void {
  const target = objects[change[1] as number] as object;
  const kind = kindOf(target);
  const first = decode(change[2], objects);
  const second = decode(change[3], objects);
  switch (change[0] as Op) {
    case Op.set:
      if (kind === Kind.bytes) {
        return access.set(target, kind, first, Buffer.from(second as string, "base64"));
      }
      return access.set(target, kind, first, kind === Kind.set ? first : second);
    case Op.delete:
      return access.delete(target, kind, first);
    case Op.clear:
      return access.clear(target, kind);
    case Op.splice: {
      const items = change.slice(4).map((item) => decode(item, objects));
      access.splice(target as unknown[], first as number, second as number, items);
    }
  }
}

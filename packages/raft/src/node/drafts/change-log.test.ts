import { inspect, isDeepStrictEqual } from "node:util";
import { deserialize, serialize } from "node:v8";
import { seededIntegers } from "@dt/test-kit";
import { expect, test } from "vitest";
import { partHead, partsOf } from "../effects/parts.ts";
import type { Fields } from "./access.ts";
import { ChangeLog } from "./change-log.ts";
import type { FieldTree } from "./initial-fields.ts";

const logOf = <State extends object>(state: State) =>
  new ChangeLog<State, string>(
    () => state,
    (message) => new Error(message),
  );
const apply = (log: ChangeLog<never, string> | ChangeLog<object, string>, entry: Buffer) =>
  log.apply(entry, 0, entry.length);
let seeds = 0;

/** Prepares one batch, and returns its entries. The note of a write that throws is its message. */
function prepare<State extends object>(
  log: ChangeLog<State, string>,
  ...writes: ((state: State) => unknown)[]
) {
  const entries: Buffer[] = [];
  log.prepare((batch) => {
    for (const write of writes) {
      let note;
      try {
        note = batch.run(write, (result) => JSON.stringify(result) ?? "");
      } catch (error) {
        note = (error as Error).message;
      }
      entries.push(batch.entry(String(++seeds), note));
    }
  });
  return entries;
}

function commit<State extends object>(
  log: ChangeLog<State, string>,
  write: (state: State) => unknown,
) {
  return apply(log as never, prepare(log, write)[0]!);
}

/** Lists every value in order, and numbers the objects, so that it also tells shared objects from equal ones. */
function describe(state: object) {
  const ids = new Map<unknown, number>([[state, 0]]);
  const name = (value: unknown) => {
    if (typeof value !== "object" || value === null) {
      return `${typeof value} ${Object.is(value, -0) ? "-0" : String(value as string)}`;
    }
    ids.set(value, ids.get(value) ?? ids.size);
    return `#${ids.get(value)}`;
  };
  const lines = [];
  for (const value of ids.keys() as Iterable<object>) {
    const items =
      value instanceof Map || value instanceof Set ? [...value.entries()] : Object.entries(value);
    const size = Array.isArray(value) ? value.length : "";
    const time = value instanceof Date ? value.getTime() : "";
    lines.push(
      `${Object.getPrototypeOf(value).constructor.name} ${size}${time} ${items.flat().map(name).join()}`,
    );
  }
  return lines;
}

const initial = () => ({
  map: new Map<unknown, unknown>(),
  list: [] as unknown[],
  set: new Set<unknown>(),
  fields: {} as Record<string, unknown>,
  at: new Date(0),
  bytes: new Uint16Array(3),
});
type Mixed = ReturnType<typeof initial>;

/** Moves, shares, creates and deletes objects. A third of the writes throw at the end. */
function randomWrite(seed: number) {
  return (state: Mixed) => {
    const below = seededIntegers(seed);
    const pick = <T>(items: readonly T[]) => items[below(items.length || 1)] as T;
    const seen: unknown[] = [];
    let { map, list, set, fields, at, bytes } = state;
    let held: unknown = { n: 0 };
    const key = () => pick(["a", "b", "c", "7", "3", "constructor"]);
    const plain = () => pick([0, -0, 1.5, NaN, -Infinity, 7n, "\ud800", null, undefined, true]);
    const hold = (value: unknown) => {
      held = typeof value === "function" ? null : value;
      seen.push(typeof held === "object" ? Array.isArray(held) : String(held as string));
      map = held instanceof Map ? held : map;
      set = held instanceof Set ? held : set;
      list = Array.isArray(held) ? held : list;
      at = held instanceof Date ? held : at;
      bytes = held instanceof Uint16Array ? (held as never) : bytes;
      fields = held && Object.getPrototypeOf(held) === Object.prototype ? (held as never) : fields;
    };
    const anyKey = () => pick([key(), held, plain()]);
    const steps = [
      () => hold(plain()),
      () => hold({ inner: held, n: below(9) }),
      () => hold([held, plain()]),
      () => hold(new Map([[anyKey(), held]])),
      () => hold(new Set([held])),
      () => hold(pick([new Date(below(99)), Uint16Array.of(1, 2), Buffer.from("ü")])),
      () => hold({ ...fields }),
      () => hold(list.filter((_, index) => index % 2 === 0)),
      () => map.set(anyKey(), held),
      () => hold(map.get(anyKey())),
      () => hold(pick([...map.keys()])),
      () => hold(pick([...map.values()])),
      () => hold(map.delete(pick([...map.keys()]))),
      () => hold(map.delete(map.keys().next().value)),
      () => hold(map.size + set.size + list.length),
      () => below(5) === 0 && pick([map, set]).clear(),
      () => map.forEach((value, each) => below(3) === 0 && (map.delete(each), hold(value))),
      () => hold(set.add(held).has(held)),
      () => hold(pick([...set])),
      () => hold(set.delete(pick([held, ...set]))),
      () => list.push(held, plain()),
      () => list.unshift(held),
      () => hold(list.shift()),
      () => hold(list.pop()),
      () => hold(list[below(6)]),
      () => (list[below(6)] = held),
      () => Reflect.deleteProperty(list, below(4)),
      () => (list.length = below(6)),
      () => hold(list.splice(below(5) - 2, below(3), held)[0]),
      () => list.reverse(),
      () => list.sort((a, b) => (typeof a).length - (typeof b).length),
      () => hold(list.indexOf(held)),
      () => (fields[key()] = held),
      () => hold(fields[key()]),
      () => Reflect.deleteProperty(fields, key()),
      () => hold(Object.keys(fields).join()),
      () => hold(pick(Object.values(fields))),
      () => hold(pick<unknown>([at, bytes, map, set, list])),
      () => at.setTime(at.getTime() + 1),
      () => hold(++bytes[below(2)]!),
    ];
    for (let left = 1 + below(12); left > 0; left--) {
      pick<() => unknown>(steps)();
    }
    if (below(3) === 0) {
      throw new Error("rejected");
    }
    return seen;
  };
}

test("random writes give the leader and a replica the state and the results of a plain run", () => {
  for (let run = 0; run < 60; run++) {
    const below = seededIntegers(run + 1);
    const [leader, replica] = [logOf(initial()), logOf(initial())];
    let model = initial();
    for (let batch = 0; batch < 40; batch++) {
      const writes = Array.from({ length: 1 + below(5) }, () => randomWrite(1 + below(2 ** 30)));
      const before = describe(leader.state);
      const entries = prepare(leader, ...writes);
      try {
        leader.read(randomWrite(1 + below(2 ** 30)));
      } catch (error) {
        expect((error as Error).message).toBe("rejected");
      }
      expect(describe(leader.state)).toEqual(before);
      const results = writes.map((write) => {
        const saved = serialize(model);
        try {
          return JSON.stringify(write(model));
        } catch (error) {
          model = deserialize(saved) as Mixed;
          return (error as Error).message;
        }
      });
      for (const log of [leader, replica]) {
        expect(entries.map((entry) => apply(log as never, entry))).toEqual(results);
        expect(describe(log.state)).toEqual(describe(model));
      }
    }
  }
});

test("declines an entry that was prepared on another state", () => {
  const log = logOf({ count: 0 });
  const add = (state: { count: number }) => ++state.count;
  const [first, second] = prepare(log, add, add);
  const [rival] = prepare(log, add);
  const notes = [second, first, rival, second].map((entry) => apply(log, entry!));
  expect(notes).toEqual([null, "1", null, "2"]);
});

test("applies an entry in parts only if it has them all", () => {
  const log = logOf({ text: "" });
  const [entry] = prepare(log, (state) => void (state.text = "x".repeat(100)));
  const parts = [...partsOf("seed", entry!, 50)];
  const send = (some: Buffer[]) => {
    some.forEach((part) => log.applyPart(part, 0, part.length));
    return apply(log, partHead("seed", parts.length));
  };
  expect([send(parts.slice(1)), send(parts.toSpliced(1, 1)), log.state.text]).toEqual([
    null,
    null,
    "",
  ]);
  expect([send(parts), log.state.text.length]).toEqual(["", 100]);
});

test("the entry of a small write does not grow with the state", () => {
  const sizeWith = (count: number) => {
    const rows = Array.from({ length: count }, (_, id) => [id, { n: 0 }] as const);
    const log = logOf({ rows: new Map<number, { n: number }>(rows), queue: rows.map(String) });
    const write = ({ rows: map, queue }: typeof log.state) => {
      map.get(1)!.n = [...map.values()].length > 0 ? 1 : 0;
      map.delete(0);
      queue.push(queue.shift()!);
    };
    return prepare(log, write)[0]!.length - 2 * String(count).length;
  };
  expect(sizeWith(10_000)).toBeLessThan(sizeWith(10) + 5);
});

test("a loop that evicts the oldest keys reads each key once", () => {
  let reads = 0;
  const cache = new Map(Array.from({ length: 1000 }, (_, key) => [key, 0]));
  const keys = cache.keys.bind(cache);
  const counted = function* () {
    for (const key of keys()) {
      reads++;
      yield key;
    }
  };
  const log = logOf(Object.defineProperty(cache, "keys", { value: counted, configurable: true }));
  commit(log, (map) => {
    while (map.size > 1) {
      map.delete(map.keys().next().value!);
    }
  });
  expect([cache.size, reads < 1100]).toEqual([1, true]);
});

class Bucket {}
const nested = (depth: number) => Array.from({ length: depth }).reduce((inner) => [inner], null);

test.for([
  [new Bucket(), "an instance of Bucket"],
  [{ list: [() => 1] }, "a function"],
  [new Map([[Symbol("key"), 1]]), "a symbol"],
  [Object.create(null), "an object without a prototype"],
  [Object.defineProperty({}, "n", { get: () => 1, enumerable: true }), "the getter n"],
  [nested(1001), "more than 1000 deep"],
] as const)("a write that stores %o fails, and changes nothing", ([value, cause]) => {
  const log = logOf({ count: 0, value: null as unknown });
  expect(commit(log, (state) => void (state.count++, (state.value = value)))).toContain(cause);
  expect(log.state).toEqual({ count: 0, value: null });
});

test("a write that returns a new state fails, unlike one that only reports", () => {
  const log = logOf({ total: 1, items: [1] });
  const reducer = /returned a new state/u;
  expect(commit(log, (state) => ({ ...state, total: 2 }))).toMatch(reducer);
  expect(commit(log, ({ items }) => ({ total: 1, items: [...items, 2] }))).toMatch(reducer);
  expect(commit(logOf([1]), (list) => [...list, 2])).toMatch(reducer);
  expect(commit(logOf(new Map()), (map) => new Map(map).set(1, 2))).toMatch(reducer);
  expect(commit(logOf({}), (state) => ({ ...state, ann: 5 }))).toMatch(reducer);
  expect(commit(log, (state) => (state.items.push(2), { ...state, total: 2 }))).toMatch(reducer);
  expect(commit(logOf({}), (state) => ({ size: Object.keys(state).length }))).toBe('{"size":0}');
  const counter = logOf({ n: 0 });
  expect(commit(counter, (state) => [{ ...state }, state.n++][0])).toBe('{"n":0}');
  expect(commit(counter, (state) => (state.n++, { ...state, ok: 1 }))).toBe('{"n":2,"ok":1}');
  expect(commit(log, (state) => ({ ...state }))).toBe('{"total":1,"items":[1]}');
  expect(commit(log, () => ({ total: 1, items: 1 }))).toBe('{"total":1,"items":1}');
  expect(commit(log, (state) => ({ total: state.total++, items: [] }))).toContain('"total":1');
});

test("a write keeps none of the user's objects, and a kept view is read-only", () => {
  const log = logOf({ users: [] as { tags: string[] }[] });
  const DEFAULT = Object.freeze({ tags: [] });
  let kept!: string[];
  const add = ({ users }: typeof log.state) => users.push(DEFAULT);
  const tag = ({ users }: typeof log.state) => (kept = users[0]!.tags).push("new");
  prepare(log, add, tag, add).forEach((entry) => apply(log, entry));
  expect([log.state.users, DEFAULT]).toEqual([[{ tags: ["new"] }, { tags: [] }], { tags: [] }]);
  expect(() => kept.push("late")).toThrow("only a write can change the state");
});

test("a write prints the state with its own changes", () => {
  const log = logOf({ map: new Map([[1, [1]]]), set: new Set([1]) });
  const note = commit(log, (state) => {
    state.map.set(2, [2]);
    state.set.delete(1);
    return inspect(state, { breakLength: Infinity, compact: true, depth: 9 });
  });
  expect(note?.replaceAll(/Proxy|[()]/gu, "")).toBe(
    '"{ map: Map2 { 1 => [ 1 ], 2 => [ 2 ] }, set: Set0 {} }"',
  );
});

test("__proto__ is an ordinary key", () => {
  const log = logOf<Record<string, number>>({});
  const count = (counts: Record<string, number>) =>
    (counts["__proto__"] = (counts["__proto__"] ?? 0) + 1);
  expect([commit(log, count), commit(log, count)]).toEqual(["1", "2"]);
  expect(Object.entries(log.state)).toEqual([["__proto__", 2]]);
});

test("a field that was no plain object gets none of its items back, but later fields", () => {
  const deploy = (from: { state: object; fields: FieldTree }, state: object) => {
    const log = Object.assign(logOf(state), { state: from.state, fields: from.fields });
    expect(log.hasNewFields).toBe(true);
    log.fields = JSON.parse(JSON.stringify(log.addNewFields(log.state)));
    expect(log.hasNewFields).toBe(false);
    return log;
  };
  const { fields } = logOf({ users: new Map([["admin", 1]]) });
  const migrated = deploy({ state: { users: { bob: 1 } }, fields }, { users: { admin: 1 } });
  expect(migrated.state).toEqual({ users: { bob: 1 } });
  const later = deploy(migrated, { users: { admin: 1, guest: 0 } });
  expect(later.state).toEqual({ users: { bob: 1, guest: 0 } });
});

test("a random name in an initial state with a cycle is not added", () => {
  let count = 0;
  const create = () => {
    const state = { rooms: { [++count]: {} as object } };
    state.rooms[count] = state;
    return state;
  };
  const [first, second] = [1, 2].map(() => new ChangeLog(create, (text) => new Error(text)));
  Object.assign(second!, { state: first!.state, fields: first!.fields });
  second!.fields = second!.addNewFields(second!.state);
  expect([Object.keys(second!.state.rooms), second!.hasNewFields]).toEqual([["1"], false]);
});

test("a read returns copies, and its changes are undone", () => {
  const log = logOf({ list: [3, 1, 2], byName: new Map([["a", { tags: new Set([1]) }]]) });
  const result = log.read(({ list, byName }) => ({ sorted: list.sort((a, b) => a - b), byName }));
  expect(structuredClone(result)).toEqual({ sorted: [1, 2, 3], byName: log.state.byName });
  result.byName.get("a")!.tags.clear();
  expect(log.state).toEqual({ list: [3, 1, 2], byName: new Map([["a", { tags: new Set([1]) }]]) });
});

test("the view of the state cannot change it", () => {
  const log = logOf({ list: [2, 1], map: new Map([[1, 1]]), at: new Date(0), bytes: Buffer.of(0) });
  expect(() => log.view.list.sort((a, b) => a - b)).toThrow(TypeError);
  expect(() => log.view.map.delete(1)).toThrow(TypeError);
  log.view.at.setTime(1);
  log.view.bytes.fill(1);
  expect([log.view.at.getTime(), log.view.bytes[0], ...log.view.list]).toEqual([0, 0, 2, 1]);
});

test("maps and sets have their newer methods, and can be compared", () => {
  const log = logOf({ a: new Set([1]), b: new Set([2]), c: new Set([1]), map: new Map() });
  const note = commit(log, ({ a, b, c, map }) => {
    Reflect.get(map, "getOrInsert").call(map, "key", []).push(1);
    const union = Reflect.get(a, "union").call(a, b);
    return [[...union], isDeepStrictEqual(a, b), isDeepStrictEqual(a, c)];
  });
  expect([note, log.state.map]).toEqual(["[[1,2],false,true]", new Map([["key", [1]]])]);
});

test("maps and sets equal plain ones with the same contents", () => {
  const create = (tag: string) => ({ byId: new Map([[{ id: 1 }, new Set([tag, { n: 1 }])]]) });
  const { view } = logOf(create("a"));
  const compare = (plain: object) => [
    isDeepStrictEqual(view, plain),
    isDeepStrictEqual(plain, view),
  ];
  expect([compare(create("a")), compare(create("b")), compare({ byId: new Map() })]).toEqual([
    [true, true],
    [false, false],
    [false, false],
  ]);
});

test("native functions read the contents of a map or a set, or fail", () => {
  const { map, set } = logOf({ map: new Map([["a", 1]]), set: new Set([1, 2]) }).view;
  expect([new Map(map), new Set(set), Array.from(set), Object.fromEntries(map)]).toEqual([
    new Map([["a", 1]]),
    new Set([1, 2]),
    [1, 2],
    { a: 1 },
  ]);
  const plain = new Set([2, 3]);
  expect([[...plain.union(set)], [...plain.intersection(set)], [...plain.union(map)]]).toEqual([
    [2, 3, 1],
    [2],
    [2, 3, "a"],
  ]);
  expect([inspect(map), inspect(set)]).toEqual(["Map(1) { 'a' => 1 }", "Set(2) { 1, 2 }"]);
  for (const view of [map, set]) {
    expect(() => structuredClone(view)).toThrow("could not be cloned");
    expect(() => Reflect.set(view, "key", 1)).toThrow("with the property key");
  }
});

test.each([
  ["Map", () => new Map()],
  ["Set", () => new Set()],
  ["Date", () => new Date(0)],
  ["Buffer", () => Buffer.from("ab")],
  ["Float64Array", () => Float64Array.of(NaN, 1)],
])("a write fails if it gives a new or a stored %s a property", (type, create) => {
  const log = logOf({ value: create(), count: 0 });
  for (const write of [
    (state: Fields) => (state["value"] = Object.assign(create(), { key: 1 })),
    (state: Fields) => Object.assign(state["value"] as object, { key: 1 }),
    (state: Fields) => Object.defineProperty(state["value"], "key", { value: 1, enumerable: true }),
  ]) {
    expect(commit(log, (state) => void (state.count++, write(state)))).toContain(
      `${type} with the property key`,
    );
  }
  commit(log, (state) => void (state.count += Number(state.value !== undefined)));
  expect(log.state).toEqual({ value: create(), count: 1 });
});

test("a write fails if it bypasses the methods of a map or a set", () => {
  const log = logOf(new Map([["a", new Set([1])]]));
  const problem = "through its own methods";
  expect(commit(log, (map) => void Map.prototype.set.call(map, "b", 1))).toContain(problem);
  expect(commit(log, (map) => Set.prototype.clear.call(map.get("a")))).toContain(problem);
});

test("an object that the initial state had in two places gets its new fields in both", () => {
  const zero = { sales: 0 };
  const first = logOf({ day: zero, total: zero });
  const second = logOf({ day: { sales: 0, refunds: 0 }, total: { sales: 0, refunds: 0 } });
  Object.assign(second, { state: { day: { sales: 1 }, total: {} }, fields: first.fields });
  second.addNewFields(second.state);
  expect(second.state).toEqual({ day: { sales: 1, refunds: 0 }, total: { refunds: 0 } });
});

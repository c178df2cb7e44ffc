// Hot path: per access of a read or a write to the state. Bench: apps/bench service.
import { inspect } from "node:util";
import { copyBytes } from "../objects/restore-value.ts";
import { classOf } from "../objects/state-check.ts";
import { ABSENT, describeProperty, type Fields, Kind } from "./access.ts";
import type { Journal } from "./journal.ts";

const REACHED = Symbol("reached");
/** A hidden property of the state. A spread asks for it, and `Object.keys` does not. */
const SPREAD = Symbol("spread");

/** What a view needs of its `Draft`, which documents these members. */
interface Draft {
  readonly journal: Journal;
  viewOf(value: unknown, parent: Reached, key: unknown): unknown;
  targetOf(value: unknown): unknown;
  set(reached: Reached, key: unknown, value: unknown): void;
  delete(reached: Reached, key: unknown): boolean;
  clear(reached: Reached): void;
  splice(reached: Reached, start: number, count: number, items: readonly unknown[]): unknown[];
}

/** Finds the object of a view from any draft. Returns undefined for a date, a typed array, and anything that is not a view. */
export function reachedBy(value: object): Reached | undefined {
  const reached = (value as Fields)[REACHED] as Reached | undefined;
  return reached?.view === value ? reached : undefined;
}

/** An object of the state that a draft has reached. For a plain object or an array, it is also the handler of the proxy. */
export class Reached implements ProxyHandler<object> {
  readonly draft: Draft;
  readonly target: object;
  readonly kind: Kind;
  readonly view: object;
  /** Where the object was first found. The key is `ABSENT` if the object is itself a key of `parent`. */
  readonly parent: Reached | null;
  readonly key: unknown;
  /** The object's number in the entry; -1 until the entry needs it. */
  id = -1;
  /** Set only on the state itself, once the user's code has copied its properties. */
  isSpread = false;

  constructor(draft: Draft, target: object, kind: Kind, parent: Reached | null, key: unknown) {
    this.draft = draft;
    this.target = target;
    this.kind = kind;
    this.parent = parent;
    this.key = key;
    this.view = viewOf(this);
  }

  get(_: object, key: string | symbol): unknown {
    const { draft, target, kind } = this;
    if (key === REACHED) {
      return this;
    }
    const value = this.#own(key);
    if (value !== ABSENT) {
      return draft.viewOf(value, this, key);
    }
    const method = kind === Kind.array ? ARRAY_METHODS.get(key) : undefined;
    // A key from an input must not reach the prototype.
    return key === "__proto__"
      ? undefined
      : (method ?? (Object.getPrototypeOf(target) as Fields)[key]);
  }

  has(_: object, key: string | symbol): boolean {
    return this.#own(key) !== ABSENT || (key !== "__proto__" && key in this.getPrototypeOf());
  }

  getPrototypeOf(): object {
    return Object.getPrototypeOf(this.target) as object;
  }

  ownKeys(): (string | symbol)[] {
    const names = this.draft.journal.ownKeys(this.target);
    return this.parent === null && this.kind === Kind.object ? [...names, SPREAD] : names;
  }

  getOwnPropertyDescriptor(_: object, key: string | symbol): PropertyDescriptor | undefined {
    if (key === SPREAD) {
      this.isSpread = true;
      return { configurable: true };
    }
    if (this.#own(key) === ABSENT) {
      return undefined;
    }
    const isItem = this.kind !== Kind.array || key !== "length";
    return {
      value: this.get(this.target, key),
      writable: true,
      enumerable: isItem,
      configurable: isItem,
    };
  }

  set(_: object, key: string | symbol, value: unknown): boolean {
    if (typeof key === "symbol") {
      rejectProperty(this.target, key);
    }
    const isLength = this.kind === Kind.array && key === "length";
    this.draft.set(this, key, isLength ? Number(value) : value);
    return true;
  }

  deleteProperty(_: object, key: string | symbol): boolean {
    const isLength = this.kind === Kind.array && key === "length";
    if (!isLength) {
      this.draft.delete(this, key);
    }
    return !isLength;
  }

  defineProperty(_: object, key: string | symbol): never {
    throw new TypeError(`assign the property ${String(key)} of the state instead of defining it`);
  }

  preventExtensions(): never {
    throw new TypeError("an object of the state cannot be frozen or sealed");
  }

  setPrototypeOf(): never {
    throw new TypeError("an object of the state cannot get another prototype");
  }

  /** Throws if a call such as `Map.prototype.set.call(view)` has added to the view itself, or cleared it. */
  checkCollection(): void {
    if (Reflect.get(this.getPrototypeOf(), "size", this.view) !== 1) {
      throw new TypeError("change a map or a set of the state through its own methods");
    }
  }

  #own(key: string | symbol): unknown {
    return this.draft.journal.get(this.target, this.kind, key);
  }
}

function rejectProperty(object: object, key: string | symbol): never {
  throw new TypeError(`the state would contain ${describeProperty(classOf(object), key)}`);
}

function viewOf(reached: Reached): object {
  const { target, kind } = reached;
  switch (kind) {
    case Kind.map:
      return new MapView(reached);
    case Kind.set:
      return new SetView(reached);
    case Kind.date:
      return new Date(target as Date);
    case Kind.bytes:
      return copyBytes(target as ArrayBufferView);
    case Kind.other:
      // Only the replay of an input can have stored it.
      return target;
    default:
      return new Proxy(kind === Kind.array ? ARRAY_SHELL : SHELL, reached);
  }
}

/** `console.log` bypasses the traps of a proxy, but asks its target for this method. */
const PRINTABLE = {
  [inspect.custom](this: Fields): object {
    const reached = this[REACHED] as Reached;
    return reached.kind === Kind.array ? [...items(reached)] : { ...this };
  },
};

/** The targets of all proxies. The object itself may be frozen, and its proxy could then return no views. */
const SHELL = Object.create(PRINTABLE) as object;
const ARRAY_SHELL = Object.setPrototypeOf([], PRINTABLE) as object;

type Method = (reached: Reached, ...args: never[]) => unknown;

function methodsOf(methods: Record<string | symbol, Method>): Map<string | symbol, unknown> {
  return new Map(
    Reflect.ownKeys(methods).map((name) => {
      const method = methods[name] as Method;
      return [
        name,
        function (this: Fields, ...args: never[]): unknown {
          return method(this[REACHED] as Reached, ...args);
        },
      ];
    }),
  );
}

function lengthOf({ target }: Reached): number {
  return (target as unknown[]).length;
}

function clamp(value: number, max: number): number {
  return Math.max(0, Math.min(Math.trunc(value) || 0, max));
}

function* items(reached: Reached): Generator {
  const array = reached.target as unknown[];
  for (let at = 0; at < array.length; at++) {
    yield reached.draft.viewOf(array[at], reached, at);
  }
}

/** The other methods of an array work through the proxy. These would make a change or an access for every item. */
const ARRAY = {
  push(reached: Reached, ...added: unknown[]): number {
    reached.draft.splice(reached, lengthOf(reached), 0, added);
    return lengthOf(reached);
  },
  unshift(reached: Reached, ...added: unknown[]): number {
    reached.draft.splice(reached, 0, 0, added);
    return lengthOf(reached);
  },
  pop: (reached: Reached) => ARRAY.splice(reached, -1, 1)[0],
  shift: (reached: Reached) => ARRAY.splice(reached, 0, 1)[0],
  splice(reached: Reached, ...args: unknown[]): unknown[] {
    const length = lengthOf(reached);
    const from = Math.trunc(args[0] as number);
    const start = clamp(from < 0 ? length + from : from, length);
    const count = clamp(args.length === 1 ? length : (args[1] as number), length - start);
    return reached.draft.splice(reached, start, count, args.slice(2));
  },
  includes: ({ draft, target }: Reached, item: unknown, from?: number) =>
    (target as unknown[]).includes(draft.targetOf(item), from),
  indexOf: ({ draft, target }: Reached, item: unknown, from?: number) =>
    (target as unknown[]).indexOf(draft.targetOf(item), from),
  values: items,
  [Symbol.iterator]: items,
};

function has({ draft, target, kind }: Reached, key: unknown): boolean {
  return draft.journal.get(target, kind, draft.targetOf(key)) !== ABSENT;
}

function get(reached: Reached, given: unknown): unknown {
  const { draft, target, kind } = reached;
  const key = draft.targetOf(given);
  const value = draft.journal.get(target, kind, key);
  return value === ABSENT ? undefined : draft.viewOf(value, reached, key);
}

function set(reached: Reached, key: unknown, value: unknown): object {
  // A map stores -0 as 0.
  reached.draft.set(reached, key === 0 ? 0 : key, value);
  return reached.view;
}

function* keys(reached: Reached): Generator {
  const { draft, target, kind } = reached;
  for (const key of draft.journal.keys(target, kind)) {
    yield draft.viewOf(key, reached, ABSENT);
  }
}

function* values(reached: Reached): Generator {
  const { draft, target, kind } = reached;
  for (const key of draft.journal.keys(target, kind)) {
    // An entry names the value by its key.
    draft.viewOf(key, reached, ABSENT);
    yield draft.viewOf(draft.journal.get(target, kind, key), reached, key);
  }
}

function* entries(reached: Reached): Generator<[unknown, unknown]> {
  const { draft, target, kind } = reached;
  for (const key of draft.journal.keys(target, kind)) {
    const view = draft.viewOf(key, reached, ABSENT);
    yield [view, draft.viewOf(draft.journal.get(target, kind, key), reached, key)];
  }
}

const COLLECTION = {
  has,
  keys,
  values,
  entries,
  delete: (reached: Reached, key: unknown) => reached.draft.delete(reached, key),
  clear: (reached: Reached) => reached.draft.clear(reached),
  forEach(reached: Reached, visit: (...args: unknown[]) => void, receiver: unknown): void {
    for (const [key, value] of entries(reached)) {
      visit.call(receiver, value, key, reached.view);
    }
  },
};

function getOrInsertComputed(
  reached: Reached,
  key: unknown,
  create: (key: unknown) => unknown,
): unknown {
  if (!has(reached, key)) {
    set(reached, key, create(key));
  }
  return get(reached, key);
}

const MAP = {
  ...COLLECTION,
  get,
  set,
  getOrInsertComputed,
  getOrInsert: (reached: Reached, key: unknown, value: unknown) =>
    getOrInsertComputed(reached, key, () => value),
  [Symbol.iterator]: entries,
  [inspect.custom]: (reached: Reached) => new Map(entries(reached)),
};

/** `union` and the other methods that only read a set run on a copy. */
const SET = {
  ...Object.fromEntries(
    Object.entries(Object.getOwnPropertyDescriptors(Set.prototype))
      .filter(([name]) => name !== "constructor" && name !== "size")
      .map(([name, { value }]) => [
        name,
        (reached: Reached, ...args: unknown[]): unknown =>
          Reflect.apply(value as Method, new Set(keys(reached)), args),
      ]),
  ),
  ...COLLECTION,
  add: (reached: Reached, member: unknown) =>
    has(reached, member) ? reached.view : set(reached, member, member === 0 ? 0 : member),
  [Symbol.iterator]: keys,
  [inspect.custom]: (reached: Reached) => new Set(keys(reached)),
};

/** The view of a map or a set is a real one with other methods, because `isDeepStrictEqual` does not recognize a proxy of one. */
function viewClassOf(
  Base: new () => object,
  methods: Record<string | symbol, Method>,
): new (reached: Reached) => object {
  const prototype = Base.prototype as Fields;
  const add = (prototype["set"] ?? prototype["add"]) as (key: symbol) => unknown;
  class View extends Base {
    readonly #reached: Reached;

    constructor(reached: Reached) {
      super();
      this.#reached = reached;
      // `structuredClone` bypasses the methods. A symbol makes it fail, where it would return an empty collection.
      add.call(this, Symbol("a map or a set of the state"));
    }

    get [REACHED](): Reached {
      return this.#reached;
    }

    get size(): number {
      return this.#reached.draft.journal.size(this.#reached.target);
    }
  }
  for (const [name, value] of [...methodsOf(methods), ["constructor", Base] as const]) {
    Object.defineProperty(View.prototype, name, { value });
  }
  const parent = new Proxy(Object.create(prototype) as object, { set: rejectProperty });
  Object.setPrototypeOf(View.prototype, parent);
  return View;
}

const ARRAY_METHODS = methodsOf(ARRAY);
const MapView = viewClassOf(Map, MAP);
const SetView = viewClassOf(Set, SET);

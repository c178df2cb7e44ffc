import { isDate, isMap, isSet } from "node:util/types";
import { deserialize, serialize } from "node:v8";

/** The classes that a snapshot restores, by name, so that those of another context count too. */
const RESTORED =
  /^(?:Object|Array|Map|Set|Date|Buffer|(?:Big)?(?:Int|Uint|Float)\d+(?:Clamped)?Array)$/u;

/** `v8.serialize` accepts more levels than `v8.deserialize`, which manages about 1,800 on the default stack. A deeper state than this is tried. */
export const SAFE_DEPTH = 1000;
export const TOO_DEEP: string = `it nests or links objects more than ${SAFE_DEPTH} deep, which a snapshot could not restore; link them by id`;

export function getterProblem(key: string): string {
  return `it contains the getter ${key}, which a snapshot would restore as a constant`;
}

/**
 * Finds what a snapshot of a state would not restore. It walks the state in steps, so that a large one does not block the event
 * loop, and in the order of `v8.serialize`, so that it reaches the same depth.
 */
export class StateCheck {
  /** Null while none was found. */
  problem: string | null = null;
  readonly #seen = new Set<object>();
  readonly #path: Iterator<unknown>[];
  readonly #state: object;
  #isRestorable: boolean | undefined;

  constructor(state: object) {
    this.#state = state;
    this.#path = [[state].values()];
  }

  get isDone(): boolean {
    return this.#path.length === 0;
  }

  /** Whether the steps so far have reached this object. */
  hasReached(value: object): boolean {
    return this.#seen.has(value);
  }

  /** Checks up to `budget` more values, and returns `problem`. */
  step(budget: number): string | null {
    const path = this.#path;
    for (let left = budget; left > 0 && this.problem === null; left--) {
      const next = path.at(-1)?.next();
      if (next === undefined) {
        break;
      }
      if (next.done === true) {
        path.pop();
      } else {
        this.#visit(next.value);
      }
    }
    return this.problem;
  }

  #visit(value: unknown): void {
    this.problem ??= problemOf(value);
    if (typeof value !== "object" || value === null || this.#seen.has(value)) {
      return;
    }
    this.#seen.add(value);
    if (this.#path.length > SAFE_DEPTH && !(this.#isRestorable ??= isRestorable(this.#state))) {
      this.problem ??= TOO_DEEP;
    } else if (!isDate(value) && !ArrayBuffer.isView(value)) {
      this.#path.push(Array.isArray(value) || isSet(value) ? value.values() : this.#itemsOf(value));
    }
  }

  *#itemsOf(value: object): Generator {
    if (isMap(value)) {
      for (const entry of value) {
        yield* entry;
      }
      return;
    }
    for (const key of Object.keys(value)) {
      const property = Object.getOwnPropertyDescriptor(value, key);
      if (property !== undefined && !("value" in property)) {
        this.problem ??= getterProblem(key);
      }
      yield property?.value;
    }
  }
}

function isRestorable(state: object): boolean {
  try {
    deserialize(serialize(state));
    return true;
  } catch {
    return false;
  }
}

/** Why a snapshot would not restore this value, regardless of what it contains. Null if it would. */
export function problemOf(value: unknown): string | null {
  if (typeof value === "function" || typeof value === "symbol") {
    return `it contains a ${typeof value}, which a snapshot cannot store`;
  }
  const type = typeof value === "object" && value !== null ? classOf(value) : "Object";
  if (RESTORED.test(type)) {
    return null;
  }
  const what = type === "" ? "an object without a prototype" : `an instance of ${type}`;
  return `it contains ${what}, which a snapshot would restore as a plain object; store plain data, such as { ...value }`;
}

export function classOf(value: object): string {
  const prototype = Object.getPrototypeOf(value) as { constructor?: { name?: string } } | null;
  return prototype?.constructor?.name ?? "";
}

import { RpcError } from "../errors.ts";

/** A value as a message shows it, in a few words. */
export function shown(value: unknown): string {
  if (typeof value === "string") {
    return JSON.stringify(value.length > 40 ? `${value.slice(0, 40)}...` : value);
  }
  if (typeof value === "function") {
    return value.name === "" ? "a function" : `the function ${value.name}`;
  }
  if (typeof value === "object" && value !== null) {
    return Array.isArray(value) ? "a list" : `an object (${value.constructor?.name ?? "no class"})`;
  }
  return String(value);
}

/** Gathers what is wrong with the options of one function. A value that is null counts as not given. */
export class OptionCheck {
  readonly problems: string[] = [];

  /** Returns whether the value is an object, which it has to be. */
  object(name: string, value: unknown): value is object {
    const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
    return this.#expect(isObject, name, value, "is no object");
  }

  /** As `object`, for what is called by its methods: that may also be a function, such as a class with static ones. */
  callable(name: string, value: unknown): value is object {
    return typeof value === "function" || this.object(name, value);
  }

  /** Something that is given has to be of this type. */
  optional(name: string, value: unknown, type: "function" | "string" | "number" | "boolean"): void {
    if (value !== undefined && value !== null) {
      this.required(name, value, type);
    }
  }

  required(name: string, value: unknown, type: "function" | "string" | "number" | "boolean"): void {
    this.#expect(typeof value === type, name, value, `is no ${type}`);
  }

  /** Names that are not known are allowed, but for one that is plainly a known one, misspelt. */
  spelling(prefix: string, given: object, known: readonly string[]): void {
    for (const key of Object.keys(given)) {
      if (!known.includes(key)) {
        const meant = known.find((name) => !(name in given) && isMisspelt(key, name));
        if (meant !== undefined) {
          this.problems.push(`${prefix}${key}: unknown option, ${meant} is meant`);
        }
      }
    }
  }

  /** Throws DT_RPC_OPTIONS with every problem. */
  finish(): void {
    if (this.problems.length > 0) {
      throw new RpcError({ code: "DT_RPC_OPTIONS", problems: this.problems });
    }
  }

  #expect(isRight: boolean, name: string, value: unknown, what: string): boolean {
    if (!isRight) {
      this.problems.push(`${name}: ${shown(value)} ${what}`);
    }
    return isRight;
  }
}

/** Letters apart that a long name may be from the one that is meant, such as "timeout" from "timeoutMs". */
const LONG_NAME = 7;

function isMisspelt(given: string, known: string): boolean {
  const [a, b] = [given, known].map((name) => name.toLowerCase().replaceAll(/[_-]/gu, ""));
  return distance(a ?? "", b ?? "") <= (known.length >= LONG_NAME ? 2 : 1);
}

/** How many letters have to be added, left out, changed or swapped with their neighbour. */
function distance(a: string, b: string): number {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const changed = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwapped = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swapped = isSwapped ? (before[j - 2] ?? 0) + 1 : changed;
      next.push(Math.min(changed, swapped, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    before = row;
    row = next;
  }
  return row[b.length] ?? 0;
}

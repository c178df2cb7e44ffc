import { parsePlain } from "../../document/scalar-text.ts";
import { canonicalOf } from "./spelled-number.ts";

/**
 * What the source of a value says beyond its bytes. `text` is a string, whatever it looks like. `null` is a null, and not the
 * word. `blank` is the null of an empty YAML value, such as a section whose lines are all commented out. `variable` is a variable of an env file, whose name keeps its spelling. Earlier versions ignore the type.
 */
export type ValueType = "text" | "null" | "blank" | "variable";

const TYPES = new WeakMap<Buffer, ValueType>();

/** Returns the bytes of `text`, marked with a type. A copy of them has no mark. */
export function typedValue(text: string | Buffer, type: ValueType): Buffer {
  const value = Buffer.from(text);
  TYPES.set(value, type);
  return value;
}

export function typeOf(value: Buffer | null | undefined): ValueType | undefined {
  return value instanceof Buffer ? TYPES.get(value) : undefined;
}

export function isNull(value: Buffer | null | undefined): boolean {
  return typeOf(value) === "null" || typeOf(value) === "blank";
}

/** A properties file has only text. Text that overrides a number or a boolean is one too, if it can be. */
export function keepType(value: Buffer, old: Buffer | null | undefined): Buffer {
  if (typeOf(value) !== "text" || !(old instanceof Buffer) || typeOf(old) === "text") {
    return value;
  }
  const type = typeof parsePlain(canonicalOf(old) ?? String(old));
  const isKept = type === "number" || type === "boolean";
  return isKept && typeof parsePlain(String(value)) === type ? Buffer.from(value) : value;
}

import { indexOf, nameOf } from "../../document/key-segment.ts";
import { canonicalOf, spelledNumber } from "./spelled-number.ts";
import { typedValue, typeOf } from "./value-type.ts";

const OVERRIDERS = new WeakMap<Buffer, readonly string[]>();

/**
 * Returns a copy of a value that names the Spring sources whose documents came later and define the same property. A source is the end
 * of a namespace, such as `web/prod`, or "" for the value's own release. Only `/v1/spring` uses other sources than "". Earlier versions ignore it.
 */
export function withOverriders(value: Buffer, sources: readonly string[]): Buffer {
  const [canonical, type] = [canonicalOf(value), typeOf(value)];
  const typed = type === undefined ? Buffer.from(value) : typedValue(value, type);
  const copy = canonical === undefined ? typed : spelledNumber(String(value), canonical);
  OVERRIDERS.set(copy, sources);
  return copy;
}

export function overridersOf(value: Buffer | null | undefined): readonly string[] {
  return (value instanceof Buffer ? OVERRIDERS.get(value) : undefined) ?? [];
}

/** Returns the property of a stored key, such as `db.hosts[0]`. */
export function propertyOf(key: string): string {
  return /[%@[]/u.test(key)
    ? propertyName(key.split("/").map((segment) => indexOf(segment) ?? nameOf(segment)))
    : key.replaceAll("/", ".");
}

/** Returns the outermost list that contains a property, or else the property. A later document replaces a list whole. */
export function unitOf(property: string): string {
  return property.replace(/\[\d+\].*$/su, "");
}

/** A number in `path` is a list index. */
export function propertyName(path: readonly (string | number)[]): string {
  return path
    .map((name) => (typeof name === "number" ? `[${name}]` : name))
    .reduce((head, name) => (name.startsWith("[") ? head + name : `${head}.${name}`));
}

import type { StoredValues } from "@dt/kv";
import {
  canonicalOf,
  leafOf,
  overridersOf,
  typedValue,
  typeOf,
  withOverriders,
} from "@dt/kv/internal";
import type { StoredNode } from "./flatten-tree.ts";

/** Converts the nodes of a document that was read with `keepsTypes` to the values of a release. */
export function toValues(nodes: readonly StoredNode[]): StoredValues {
  return new Map(
    nodes.map((node) => [node.key, node.kind === "value" ? toBytes(node.value) : null]),
  );
}

/** A copy of a buffer would lose its type. The string "null" is a buffer or has quotes. */
function toBytes(value: string | Buffer): Buffer {
  if (typeof value !== "string") {
    return value;
  }
  return value === "null" ? typedValue(value, "null") : Buffer.from(value);
}

/**
 * A properties file has only text. A key that is a number, a boolean or another leaf in `current` remains one.
 * With `infersNew`, a new key also gets the type that its value looks like.
 */
export function keepTypes(
  values: StoredValues,
  current: StoredValues,
  infersNew: boolean = false,
): StoredValues {
  const isInferred = (key: string, value: Buffer): boolean => {
    const old = current.get(key);
    if (!(old instanceof Buffer)) {
      return infersNew;
    }
    // The quotes of a stored string are not part of its value.
    const isString = String(old).startsWith('"')
      ? !String(value).startsWith('"')
      : canonicalOf(old) === undefined && typeof leafOf(old) === "string";
    return typeOf(old) !== "text" && !isString;
  };
  return new Map(
    Array.from(values, ([key, value]) => {
      const isUntyped = value !== null && typeOf(value) === "text" && isInferred(key, value);
      return [key, isUntyped ? withOverriders(Buffer.from(value), overridersOf(value)) : value];
    }),
  );
}

import { KvError } from "@dt/kv";

/** The values of a release, as `toDocument` returns them. */
export type Document = Scalar | readonly Document[] | { readonly [name: string]: Document };
export type Scalar = string | number | bigint | boolean | null | Buffer;

/** A number is a list index. */
export type Path = readonly (string | number)[];

/** A scalar, or an empty list or map. */
export interface Leaf {
  readonly path: Path;
  readonly value: Document;
}

export function isScalar(value: Document): value is Scalar {
  return typeof value !== "object" || value === null || Buffer.isBuffer(value);
}

export function childrenOf(value: Document): [string | number, Document][] {
  if (isScalar(value)) {
    return [];
  }
  return Array.isArray(value) ? [...(value as Document[]).entries()] : Object.entries(value);
}

export function leavesOf(value: Document, path: Path = [], leaves: Leaf[] = []): Leaf[] {
  const children = childrenOf(value);
  if (children.length === 0) {
    leaves.push({ path, value });
  }
  children.forEach(([name, child]) => leavesOf(child, [...path, name], leaves));
  return leaves;
}

/** The error for two keys that get the same name. */
export class NameCollision extends KvError {}

/** The error for a release that a format cannot represent. It names keys, never values. */
export function unwritable(path: Path, problem: string, Kind: typeof KvError = KvError): KvError {
  const problems = [path.length === 0 ? problem : `${path.join("/")}: ${problem}`];
  return new Kind({ code: "DT_KV_SETTINGS_INVALID", problems });
}

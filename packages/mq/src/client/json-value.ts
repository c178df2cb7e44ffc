import { encodeJson } from "@dt/codec/internal";

type JsonValue =
  | string
  | number
  | boolean
  | null
  | undefined
  | readonly JsonValue[]
  | { readonly [key: string]: JsonValue };

/** The type that a `T` has after it was sent as JSON. A `Date` becomes a string. */
export type AsJson<T> = unknown extends T
  ? T
  : T extends JsonValue
    ? T
    : T extends { toJSON(): infer Json }
      ? Json
      : T extends object
        ? { [K in keyof T]: AsJson<T[K]> }
        : T;

/** Encodes a value, a result or a progress. Throws a TypeError if JSON would lose a part of it, such as a `Set` or NaN. */
export function stringifyValue(value: unknown): string | undefined {
  return encodeJson(value, "value", TypeError, true) || undefined;
}

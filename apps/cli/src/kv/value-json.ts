import { isUtf8 } from "node:buffer";

/**
 * Converts a value for JSON output. `value` is null for a directory and undefined for a missing key, which yields null.
 */
export function valueJson(value: Buffer | null | undefined): object | null {
  if (value === undefined) {
    return null;
  }
  if (value === null) {
    return { kind: "directory" };
  }
  return isUtf8(value)
    ? { kind: "value", value: value.toString("utf8") }
    : { kind: "value", valueBase64: value.toString("base64") };
}

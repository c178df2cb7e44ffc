import { SettingsDocument } from "../../settings/settings-document.ts";
import { SchemaThread } from "./schema-thread.ts";
import { mergeValuesInTurns } from "../values/merge-values.ts";
import type { StoredValues } from "../values/stored-values.ts";

const thread = new SchemaThread({ maxChecks: 64, timeoutMs: 10_000, heapMiB: 256, idleMs: 10_000 });

/** Returns the violations of a JSON Schema. They name keys, never values. Throws DT_KV_RELEASE_INVALID for an unusable schema. */
export async function violationsOf(values: StoredValues, schema: object): Promise<string[]> {
  const merged = await mergeValuesInTurns([values]);
  return (await thread.check(merged, schema, false)).violations;
}

/**
 * Converts the result of `mergeValues` to a document, with a bigint for each large integer. If the values satisfy the JSON Schema,
 * it decides whether a value such as `8080` is a number or a string. `convert` replaces values after that decision.
 */
export async function toDocument(
  values: StoredValues,
  schema: object | null = null,
  convert?: (value: Buffer | null) => Buffer | null,
): Promise<unknown> {
  const others = schema === null ? [] : (await thread.check(values, schema, true)).others;
  if (convert === undefined) {
    return (await SettingsDocument.exact(values)).toObject(others);
  }
  const converted = new Map(Array.from(values, ([key, value]) => [key, convert(value)]));
  return (await SettingsDocument.exact(converted)).toObject(others);
}

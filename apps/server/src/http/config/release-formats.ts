import type { StoredValues } from "@dt/kv";
import {
  asVariable,
  hasSpelledNumbers,
  isNull,
  mergeValuesInTurns,
  toDocument,
  typedValue,
  typeOf,
} from "@dt/kv/internal";
import { pace } from "@dt/rpc/internal";
import { unwritable, type Document } from "./document.ts";
import { variablesOf, writeEnv, writeProperties } from "./flat-formats.ts";
import { writeJson, writeToml, writeYaml } from "./nested-formats.ts";
import { writeSpring } from "./spring-format.ts";

export const RELEASE_FORMATS = ["json", "yaml", "toml", "env", "properties"] as const;
export type ReleaseFormat = (typeof RELEASE_FORMATS)[number];

export interface ReleaseStyle {
  /** `spring` is a JSON object of properties. */
  readonly format: ReleaseFormat | "spring";
  /** Starts the name of each environment variable. */
  readonly prefix: string;
  /** In the format `spring`: the profile expression in the namespace's name. */
  readonly condition?: string;
}

/** Whether the format joins the segments of a key, so that two keys can get the same name. */
export function isFlat(format: ReleaseStyle["format"]): boolean {
  return format === "env" || format === "properties";
}

/** Indentation grows with the square of the depth. */
const MAX_DEPTH = 32;

/**
 * Writes a release for the HTTP API and for `dt config`. In formats with types, the JSON Schema decides between
 * a string and a number. Rejects with DT_KV_SETTINGS_INVALID if the format cannot represent the release.
 */
export async function writeRelease(
  stored: StoredValues,
  schema: object | null,
  { format, prefix, condition }: ReleaseStyle,
): Promise<string> {
  const values = await mergeValuesInTurns([stored]);
  switch (format) {
    case "json":
      return writeJson(await documentOf(values, schema));
    case "yaml":
      return writeYaml(await documentOf(values, schema));
    case "toml":
      return writeToml(await documentOf(values, schema));
    case "env":
      return writeEnv(await releaseVariables(values, prefix, schema));
    case "properties":
      return writeProperties(await untypedDocumentOf(values, schema));
    case "spring":
      return writeSpring(await documentOf(values, schema), values, condition);
  }
}

/** Returns the variables of the `env` format for the result of `mergeValues`. Rejects like `writeRelease`. */
export async function releaseVariables(
  values: StoredValues,
  prefix: string,
  schema: object | null = null,
): Promise<[string, string][]> {
  const spelled = new Set(
    [...values].flatMap(([key, value]) => (typeOf(value) === "variable" ? key : [])),
  );
  const latest = new Map(Array.from(values, ([key, value]) => [key, value && asVariable(value)]));
  return variablesOf(await untypedDocumentOf(latest, schema), prefix, spelled);
}

/** A format without types needs the schema only to choose between the string `1.10` and the number 1.1. */
function untypedDocumentOf(values: StoredValues, schema: object | null): Promise<Document> {
  return documentOf(values, hasSpelledNumbers(values) ? schema : null, asText);
}

/** A null is empty, and a variable is verbatim. */
function asText(value: Buffer | null): Buffer | null {
  const type = typeOf(value);
  return value === null || type === undefined
    ? value
    : typedValue(isNull(value) ? "" : value, "text");
}

/** Decoding, converting and writing a release are separate steps of the scheduler. */
async function documentOf(
  values: StoredValues,
  schema: object | null,
  convert?: typeof asText,
): Promise<Document> {
  await pace(2 * values.size);
  for (const key of values.keys()) {
    if (key.length > 2 * MAX_DEPTH && key.split("/").length > MAX_DEPTH) {
      throw unwritable([key], `the key has more than ${MAX_DEPTH} levels`);
    }
  }
  const document = await toDocument(values, schema, convert);
  await pace(2 * values.size);
  return document as Document;
}

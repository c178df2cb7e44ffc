import { describeIssue, isError, pathOf, type SchemaResult } from "@dt/codec/internal";
import { KvError } from "../errors.ts";
import { mergeValues } from "../releases/values/merge-values.ts";
import { isSecret, MASK } from "../releases/values/secrets.ts";
import { hasSpelledNumbers } from "../releases/values/spelled-number.ts";
import { otherSpellings } from "../releases/values/spellings.ts";
import type { StoredValues } from "../releases/values/stored-values.ts";
import { describeLeaf, SettingsDocument } from "./settings-document.ts";
import { interpret, type SettingsSchema } from "./settings-schema.ts";

/**
 * Merges and validates the values of the namespaces. Throws DT_KV_SETTINGS_INVALID with all issues. A validator may
 * quote its input, so its messages are stripped of secret values.
 */
export async function checkSettings<T>(
  schema: SettingsSchema<T>,
  layers: readonly StoredValues[],
  secrets: readonly string[],
): Promise<T> {
  const merged = mergeValues(layers);
  const others = otherSpellings(layers, merged);
  const result = await validate(schema, merged, others).catch((cause: unknown) => {
    // An exception has no path, and it may quote any part of any value.
    throw secrets.length === 0
      ? invalid([String(cause)], { cause })
      : invalid([
          `the validator threw ${isError(cause) ? cause.name : "an exception"}; its message may contain a secret`,
        ]);
  });
  if (!result.issues) {
    return result.value;
  }
  const hidden = [...layers, merged, others].flatMap((values) =>
    [...values].flatMap(([key, value]) =>
      value !== null && isSecret(key, secrets) ? describeLeaf(key, value) : [],
    ),
  );
  const paths = new Set(hidden.map(({ path }) => path));
  const texts = hidden
    .flatMap((leaf) => leaf.texts)
    .flatMap((text) => (text === "" ? [] : [text, JSON.stringify(text).slice(1, -1)]))
    .toSorted((a, b) => b.length - a.length);
  throw invalid(
    result.issues.map((issue) => {
      const message = paths.has(pathOf(issue).join("/"))
        ? "the secret value is invalid"
        : texts.reduce((rest, text) => rest.replaceAll(text, MASK), issue.message);
      return describeIssue({ path: issue.path, message }, "/");
    }),
  );
}

/**
 * A schema that accepts a string gets the spelling of a number, because the number has lost digits. An issue of a union does not
 * name the value that must be a number, so a second pass starts from the numbers.
 */
async function validate<T>(
  schema: SettingsSchema<T>,
  values: StoredValues,
  others: StoredValues,
): Promise<SchemaResult<T>> {
  if (hasSpelledNumbers(values)) {
    // A validator that expects a number may throw for a string. The second pass reports a real failure.
    const spelled = await interpret(schema, new SettingsDocument(values, true, others)).catch(
      () => null,
    );
    if (spelled !== null && !spelled.issues) {
      return spelled;
    }
  }
  return interpret(schema, new SettingsDocument(values, false, others));
}

function invalid(problems: readonly string[], options?: ErrorOptions): KvError {
  return new KvError({ code: "DT_KV_SETTINGS_INVALID", problems }, options);
}

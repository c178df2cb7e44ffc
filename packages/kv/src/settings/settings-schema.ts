import { pathOf, type SchemaResult } from "@dt/codec/internal";
import type { SettingsDocument } from "./settings-document.ts";

/** The Standard Schema interface, which zod, valibot and arktype implement. */
export interface SettingsSchema<T> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>;
  };
}

/**
 * Validates a document. The store is untyped, so a value that the schema rejects is retried with its alternative
 * interpretation, such as the string `42` instead of the number.
 */
export async function interpret<T>(
  schema: SettingsSchema<T>,
  document: SettingsDocument,
): Promise<SchemaResult<T>> {
  const { validate } = schema["~standard"];
  const first = await validate(document.toObject());
  if (!first.issues) {
    return first;
  }
  const second = await validate(document.toObject(first.issues.map(pathOf)));
  if (!second.issues) {
    return second;
  }
  // Report the issue with the first interpretation of each value.
  const earlier = new Map(first.issues.map((issue) => [pathOf(issue).join("/"), issue]));
  const issues = second.issues.map((issue) => earlier.get(pathOf(issue).join("/")) ?? issue);
  return { issues };
}

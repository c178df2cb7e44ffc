import type { SettingsDocument } from "./settings-document.ts";

/** The Standard Schema interface, which zod, valibot and arktype implement. */
export interface SettingsSchema<T> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>;
  };
}

/** The result of a Standard Schema validation: the value or the issues. */
export type SchemaResult<T> =
  | { readonly value: T; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** A validation issue of a Standard Schema, with the path of the invalid value. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Formats an issue, for example `db/port: expected number`. */
export function describeIssue(issue: SchemaIssue): string {
  const path = pathOf(issue).map(String).join("/");
  return path === "" ? issue.message : `${path}: ${issue.message}`;
}

export function pathOf({ path = [] }: SchemaIssue): PropertyKey[] {
  return path.map((part) => (typeof part === "object" ? part.key : part));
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
  if (first.issues === undefined) {
    return first;
  }
  const second = await validate(document.toObject(first.issues.map(pathOf)));
  if (second.issues === undefined) {
    return second;
  }
  // Report the issue with the first interpretation of each value.
  const earlier = new Map(first.issues.map((issue) => [pathOf(issue).join("/"), issue]));
  const issues = second.issues.map((issue) => earlier.get(pathOf(issue).join("/")) ?? issue);
  return { issues };
}

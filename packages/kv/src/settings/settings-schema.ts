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

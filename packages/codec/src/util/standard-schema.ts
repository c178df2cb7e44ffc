// Version 1 of Standard Schema, the interface that zod, valibot and ArkType implement.

/** A schema of any library that implements Standard Schema, such as zod, valibot or ArkType. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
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

/** ArkType's schemas are functions. */
export function isStandardSchema(value: unknown): boolean {
  type Candidate = { readonly "~standard"?: { readonly validate?: unknown } } | null | undefined;
  return typeof (value as Candidate)?.["~standard"]?.validate === "function";
}

export function pathOf({ path = [] }: SchemaIssue): PropertyKey[] {
  return Array.from(path, (step) => (typeof step === "object" ? step.key : step));
}

/** Formats an issue, for example `db/port: expected number`. */
export function describeIssue(issue: SchemaIssue, separator: string): string {
  const path = pathOf(issue).map(String).join(separator);
  return path === "" ? issue.message : `${path}: ${issue.message}`;
}

// The program of the thread that schema-thread.ts starts. Other modules import only its types.
import { parentPort } from "node:worker_threads";
import { describeIssue, isRecord, pathOf, type SchemaIssue } from "@dt/codec/internal";
import type { ErrorObject, ValidateFunction } from "ajv";
import { SettingsDocument } from "../../settings/settings-document.ts";
import { interpret } from "../../settings/settings-schema.ts";
import { unpackValues, type PackedValues } from "../values/stored-values.ts";

export interface SchemaRequest {
  readonly schemaJson: string;
  readonly values: PackedValues;
  /** Whether to read the values with `SettingsDocument.exact`. */
  readonly isExact: boolean;
}

export interface SchemaOutcome {
  readonly violations: string[];
  /** The paths of the values that need their alternative interpretation. Empty if there are violations. */
  readonly others: PropertyKey[][];
}

/** A `SchemaOutcome` as JSON, or the reason why the schema is unusable. */
export type SchemaResponse = { readonly json: string } | { readonly error: unknown };

const MAX_PROBLEMS = 100;
/** A message can quote a large part of the schema. */
const MAX_MESSAGE_LENGTH = 1000;

/** The specification treats unknown keywords and `format` as annotations. */
const OPTIONS = {
  allErrors: true,
  strict: false,
  validateFormats: false,
  ownProperties: true,
  logger: false,
  // Inlining would compile a definition again for each reference to it.
  inlineRefs: false,
  code: { optimize: false },
} as const;

parentPort?.on("message", (request: SchemaRequest) => {
  check(request).then(
    (outcome) => respond({ json: JSON.stringify(outcome) }),
    (error: unknown) => respond({ error }),
  );
});

function respond(response: SchemaResponse): void {
  parentPort?.postMessage(response, []);
}

async function check({ schemaJson, values, isExact }: SchemaRequest): Promise<SchemaOutcome> {
  const isValid = await compile(JSON.parse(schemaJson) as object);
  const stored = unpackValues(values);
  const document = isExact ? await SettingsDocument.exact(stored) : new SettingsDocument(stored);
  let rejected: SchemaIssue[] = [];
  let attempts = 0;
  const validate = (value: unknown) => {
    if (isValid(withoutBigints(value))) {
      return { value };
    }
    const errors = isValid.errors ?? [];
    // The issues of the first attempt select the values that are retried as another type.
    rejected = (attempts++ === 0 ? retriable(errors) : errors).map(toIssue);
    return { issues: rejected };
  };
  const { issues } = await interpret(
    { "~standard": { version: 1, vendor: "ajv", validate } },
    document,
  );
  if (issues === undefined) {
    const paths = new Map(rejected.map(pathOf).map((path) => [JSON.stringify(path), path]));
    return { violations: [], others: [...paths.values()] };
  }
  const problems = [...new Set(issues.map((issue) => describeIssue(issue, "/")))];
  const more = problems.splice(MAX_PROBLEMS).length;
  return { violations: more > 0 ? [...problems, `and ${more} more`] : problems, others: [] };
}

/** A keyword such as `maximum` ignores values of other types, so a retry would evade it. */
function retriable(errors: readonly ErrorObject[]): ErrorObject[] {
  const wrongType = errors.filter(({ keyword }) => ["type", "enum", "const"].includes(keyword));
  const paths = new Set(wrongType.map(({ instancePath }) => instancePath));
  return errors.filter(({ instancePath }) => paths.has(instancePath));
}

async function compile(schema: object): Promise<ValidateFunction> {
  const dialect = isRecord(schema) ? String(schema["$schema"]) : "";
  const Validator = await validatorFor(dialect);
  // `$async` is an extension of ajv that makes the result a promise.
  return new Validator(OPTIONS).compile({ ...schema, $async: false });
}

/** The validator does not accept a bigint as an integer. */
function withoutBigints(value: unknown): unknown {
  if (Array.isArray(value)) {
    return value.map(withoutBigints);
  }
  if (isRecord(value) && !Buffer.isBuffer(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([name, child]) => [name, withoutBigints(child)]),
    );
  }
  return typeof value === "bigint" ? Number(value) : value;
}

function toIssue({ instancePath, keyword, message = keyword, params }: ErrorObject): SchemaIssue {
  const path = instancePath
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
  const unknown: unknown = params["additionalProperty"] ?? params["unevaluatedProperty"];
  if (typeof unknown === "string") {
    return { path: [...path, unknown], message: "is not a key of the schema" };
  }
  const allowed: unknown = params["allowedValues"];
  const text = allowed === undefined ? message : `must be one of ${JSON.stringify(allowed)}`;
  return {
    path,
    message: text.length > MAX_MESSAGE_LENGTH ? `${text.slice(0, MAX_MESSAGE_LENGTH)}...` : text,
  };
}

async function validatorFor(dialect: string) {
  if (dialect.includes("draft-07")) {
    return (await import("ajv")).default.Ajv;
  }
  return dialect.includes("2019-09")
    ? (await import("ajv/dist/2019.js")).default.Ajv2019
    : (await import("ajv/dist/2020.js")).default.Ajv2020;
}

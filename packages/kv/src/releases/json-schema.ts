import { runInNewContext } from "node:vm";
import { isRecord, messageOf } from "@dt/codec/internal";
import type { ErrorObject } from "ajv";
import { KvError } from "../errors.ts";
import { SettingsDocument } from "../settings/settings-document.ts";
import {
  describeIssue,
  interpret,
  type SchemaIssue,
  type SettingsSchema,
} from "../settings/settings-schema.ts";
import type { StoredValues } from "./stored-values.ts";

/** A schema's regular expressions can take exponential time, and the console runs them in a node. */
const TIMEOUT_MS = 1000;
const MAX_PROBLEMS = 100;
/** A node compiles a schema in one turn of its event loop. */
const MAX_SCHEMA_VALUES = 5000;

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

/** Returns the violations of a JSON Schema. They name keys, never values. Throws DT_KV_RELEASE_INVALID for an unusable schema. */
export async function violationsOf(values: StoredValues, schema: object): Promise<string[]> {
  const { issues = [] } = await interpret(await compile(schema), new SettingsDocument([values]));
  const problems = [...new Set(issues.map(describeIssue))];
  const more = problems.length - MAX_PROBLEMS;
  return more > 0 ? [...problems.slice(0, MAX_PROBLEMS), `and ${more} more`] : problems;
}

/**
 * Converts the values of a release to a document, with a bigint for each large integer. If the values satisfy the JSON Schema,
 * it decides whether a value such as `8080` is a number or a string.
 */
export async function toDocument(
  values: StoredValues,
  schema: object | null = null,
): Promise<unknown> {
  const document = await SettingsDocument.exact(values);
  const result = schema === null ? null : await interpret(await compile(schema), document);
  return result === null || result.issues !== undefined ? document.toObject() : result.value;
}

async function compile(schema: object): Promise<SettingsSchema<unknown>> {
  orUnusable(() => checkSize(schema));
  const dialect = isRecord(schema) ? String(schema["$schema"]) : "";
  const Validator = dialect.includes("draft-07")
    ? (await import("ajv")).default.Ajv
    : dialect.includes("2019-09")
      ? (await import("ajv/dist/2019.js")).default.Ajv2019
      : (await import("ajv/dist/2020.js")).default.Ajv2020;
  // `$async` is an extension of ajv that makes the result a promise.
  const isValid = orUnusable(() => new Validator(OPTIONS).compile({ ...schema, $async: false }));
  const validate = (value: unknown) =>
    orUnusable(
      () =>
        runInNewContext(
          "isValid(value)",
          { isValid, value: withoutBigints(value) },
          { timeout: TIMEOUT_MS },
        ) as boolean,
    )
      ? { value }
      : { issues: (isValid.errors ?? []).map(toIssue) };
  return { "~standard": { version: 1, vendor: "ajv", validate } };
}

function checkSize(schema: object): void {
  let count = 0;
  JSON.stringify(schema, (_, value: unknown) => {
    if (++count > MAX_SCHEMA_VALUES) {
      throw new RangeError(`it has more than ${MAX_SCHEMA_VALUES} JSON values`);
    }
    return value;
  });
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

function orUnusable<T>(run: () => T): T {
  try {
    return run();
  } catch (cause) {
    const problems = [`the schema cannot be used: ${messageOf(cause)}`];
    throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems }, { cause });
  }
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
  return {
    path,
    message: allowed === undefined ? message : `must be one of ${JSON.stringify(allowed)}`,
  };
}

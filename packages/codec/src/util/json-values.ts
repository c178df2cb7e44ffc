// Hot path: per call. Bench: apps/bench service.
import { pathOf, type SchemaResult, type StandardSchema } from "./standard-schema.ts";
import { messageOf } from "./thrown.ts";
import { ignore, isPromise } from "./values.ts";

const MAX_DEPTH = 100;
const MAX_ISSUES = 10;
const MAX_MESSAGE_LENGTH = 1000;

type ToError = (message: string, options?: ErrorOptions) => Error;

/**
 * Encodes a value as JSON, and undefined as no text. Throws for a value that JSON would change. With `allowsToJson`,
 * a value that has a `toJSON` method, such as a date, may change.
 */
export function encodeJson(
  value: unknown,
  subject: string,
  toError: ToError,
  allowsToJson: boolean = false,
): string {
  const problem = value === undefined ? null : problemOf(value, 0, allowsToJson);
  if (problem !== null) {
    if (isPromise(value)) {
      // The call fails for the promise itself. Its rejection must not end the process.
      value.then(ignore, ignore);
    }
    throw toError(`${subject}${problem.slice(-MAX_MESSAGE_LENGTH)}, which JSON cannot represent`);
  }
  return JSON.stringify(value) ?? "";
}

export function decodeJson(body: Buffer, start: number, end: number): unknown {
  return start === end ? undefined : JSON.parse(body.toString("utf8", start, end));
}

/** Returns the schema's output, as a promise only if the schema does. */
export function validateInput(schema: StandardSchema, input: unknown, toError: ToError): unknown {
  let result: SchemaResult<unknown> | Promise<SchemaResult<unknown>>;
  try {
    result = schema["~standard"].validate(input);
  } catch (cause) {
    return rejectInput(cause, toError);
  }
  return isPromise(result)
    ? result.then(
        (settled) => valueOf(settled, toError),
        (cause: unknown) => rejectInput(cause, toError),
      )
    : valueOf(result, toError);
}

export function rejectInput(cause: unknown, toError: ToError): never {
  throw toError(messageOf(cause).slice(0, MAX_MESSAGE_LENGTH), { cause });
}

function valueOf(result: SchemaResult<unknown>, toError: ToError): unknown {
  if (!result.issues) {
    return result.value;
  }
  const issues = result.issues
    .slice(0, MAX_ISSUES)
    .map((issue) => `${["input", ...pathOf(issue)].map(String).join(".")}: ${issue.message}`);
  throw toError(issues.join("; ").slice(0, MAX_MESSAGE_LENGTH));
}

/** Returns the path and the type of the first such value, or null. A property that is undefined counts as absent. */
function problemOf(value: unknown, depth: number, allowsToJson: boolean): string | null {
  if (typeof value === "string" || typeof value === "boolean" || value === null) {
    return null;
  }
  if (typeof value === "number") {
    return Number.isFinite(value) ? null : ` is ${value}`;
  }
  if (allowsToJson && typeof (value as { toJSON?: unknown } | undefined)?.toJSON === "function") {
    return value instanceof Date && Number.isNaN(value.getTime()) ? " is an invalid date" : null;
  }
  if (typeof value !== "object") {
    return ` has the type ${typeof value}`;
  }
  if (depth === MAX_DEPTH) {
    return ` is a cycle or has more than ${MAX_DEPTH} levels`;
  }
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) {
      const problem = problemOf(value[at], depth + 1, allowsToJson);
      if (problem !== null) {
        return `[${at}]${problem}`;
      }
    }
    return null;
  }
  const prototype = Object.getPrototypeOf(value) as object | null;
  // The second test accepts the plain objects of another context, such as a test runner's.
  if (
    prototype !== Object.prototype &&
    prototype !== null &&
    Object.getPrototypeOf(prototype) !== null
  ) {
    return ` has the type ${prototype.constructor.name}`;
  }
  for (const key in value) {
    const item = (value as Record<string, unknown>)[key];
    const problem = item === undefined ? null : problemOf(item, depth + 1, allowsToJson);
    if (problem !== null) {
      return `.${key}${problem}`;
    }
  }
  return null;
}

// Hot path: per call. Bench: apps/bench service.
import { decodeJson, encodeJson, rejectInput, validateInput } from "@dt/codec/internal";
import { INPUT, Rejection, VALUE } from "../errors.ts";
import type { Schema } from "./service.ts";

export { decodeJson as decodeValue } from "@dt/codec/internal";

/** Encodes an input or a result as JSON, and undefined as no text. Throws `code` for a value that JSON would change. */
export function encodeValue(
  value: unknown,
  subject: string,
  code: typeof VALUE | typeof INPUT = VALUE,
): string {
  return encodeJson(value, subject, code === INPUT ? inputError : valueError);
}

export function encodeResult(result: unknown): string {
  return encodeJson(result, "the result", valueError);
}

/** Decodes and validates the input of a call. Returns a promise only if the schema does. Fails with DT_SERVICE_INPUT. */
export function readInput(
  schema: Schema<unknown>,
  body: Buffer,
  start: number,
  end: number,
): unknown {
  let input: unknown;
  try {
    input = decodeJson(body, start, end);
  } catch (cause) {
    rejectInput(cause, inputError);
  }
  return validateInput(schema, input, inputError);
}

function inputError(message: string, options?: ErrorOptions): Rejection {
  return new Rejection(INPUT, message, options);
}

function valueError(message: string): Rejection {
  return new Rejection(VALUE, message);
}

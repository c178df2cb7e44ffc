import { isUtf8 } from "node:buffer";
import { isRecord, parseJson } from "@dt/codec/internal";
import type { Message } from "@dt/mq";
import { CliError, messageOf } from "../cli-error.ts";
import type { Line } from "../input/read-lines.ts";

const BASE64 = /^[\w+/\s-]*={0,2}\s*$/u;

/** Parses the format of `dt mq consume -o json`, and ignores the fields that the log assigns. Returns null for a blank line. */
export function parseMessage({ number, bytes }: Line): Message | null {
  try {
    if (!isUtf8(bytes)) {
      throw new TypeError("it is not UTF-8; save the file as UTF-8");
    }
    const text = bytes.toString().trim();
    return text === "" ? null : toMessage(objectOf(parseJson(text), "the line"));
  } catch (cause) {
    const message = `line ${number} of the input is not a valid message: ${messageOf(cause)}`;
    throw new CliError({ code: "DT_CLI_USAGE", message }, { cause });
  }
}

function toMessage(fields: Readonly<Record<string, unknown>>): Message {
  const bytesOf = (name: string): Buffer | string | null => {
    const encoded = fields[`${name}Base64`] ?? null;
    return encoded === null
      ? textOf(fields[name] ?? null, name)
      : fromBase64(encoded, `${name}Base64`);
  };
  const headersOf = (name: string, read: (value: unknown, name: string) => Message["key"]) =>
    Object.entries(objectOf(fields[name] ?? {}, `"${name}"`)).map(
      ([header, value]) => [header, read(value, `${name}.${header}`) ?? null] as const,
    );
  if (fields["value"] === undefined && (fields["valueBase64"] ?? null) === null) {
    throw new TypeError('"value" is missing; to send each line as a value, use --format lines');
  }
  return {
    key: bytesOf("key"),
    value: bytesOf("value"),
    headers: Object.fromEntries([
      ...headersOf("headers", textOf),
      ...headersOf("headersBase64", fromBase64),
    ]),
    partition: countOf(fields["partition"], "partition"),
    timestampMs: countOf(fields["timestampMs"], "timestampMs"),
  };
}

function objectOf(value: unknown, name: string): Readonly<Record<string, unknown>> {
  if (!isRecord(value)) {
    throw new TypeError(`${name} must be a JSON object`);
  }
  return value;
}

function textOf(value: unknown, name: string): string | null {
  if (value !== null && typeof value !== "string") {
    throw new TypeError(`"${name}" must be a string or null`);
  }
  return value;
}

function countOf(value: unknown, name: string): number | undefined {
  if (value !== undefined && !(Number.isSafeInteger(value) && Number(value) >= 0)) {
    throw new TypeError(`"${name}" must be a non-negative integer`);
  }
  return value as number | undefined;
}

/** `Buffer.from` would silently drop the characters that are not base64. */
function fromBase64(value: unknown, name: string): Buffer {
  if (typeof value !== "string" || !BASE64.test(value)) {
    throw new TypeError(`"${name}" must be a base64 string`);
  }
  return Buffer.from(value, "base64");
}

import { isUtf8 } from "node:buffer";
import type { ReceivedMessage } from "@dt/mq";
import { printable } from "../terminal.ts";

const NEWLINE = Buffer.from("\n");

type MessageBytes = Pick<ReceivedMessage, "key" | "value" | "headers">;

interface MessageJson {
  key?: string | null | undefined;
  keyBase64?: string;
  value?: string | null | undefined;
  valueBase64?: string;
  headers?: Record<string, string | null>;
  headersBase64?: Record<string, string>;
}

/** Formats a message as one line. */
export function formatMessage(message: ReceivedMessage, output: "raw" | "json"): Buffer[] {
  return output === "json"
    ? [Buffer.from(`${JSON.stringify(messageJson(message))}\n`)]
    : [message.value ?? Buffer.alloc(0), NEWLINE];
}

export function messageJson(message: ReceivedMessage): object {
  return withBase64(message.toJSON(), message);
}

/** Like `messageJson`, for a message that has no position. */
export function bytesJson(message: MessageBytes): object {
  const { key, value, headers } = message;
  const texts = Object.entries(headers).map(
    ([name, bytes]) => [name, bytes?.toString() ?? null] as const,
  );
  const json = {
    key: key?.toString() ?? null,
    value: value?.toString() ?? null,
    headers: Object.fromEntries(texts),
  };
  return withBase64(json, message);
}

/** Bytes that are not UTF-8 go into separate base64 fields. */
function withBase64(json: MessageJson, { key, value, headers }: MessageBytes): object {
  if (isBinary(key)) {
    json.key = undefined;
    json.keyBase64 = key.toString("base64");
  }
  if (isBinary(value)) {
    json.value = undefined;
    json.valueBase64 = value.toString("base64");
  }
  for (const [name, bytes] of Object.entries(headers)) {
    if (isBinary(bytes)) {
      delete json.headers?.[name];
      json.headersBase64 = { ...json.headersBase64, [name]: bytes.toString("base64") };
    }
  }
  return json;
}

/** Fits a text into a table cell. */
export function shorten(text: string): string {
  return printable(text.length > 60 ? `${text.slice(0, 57).toWellFormed()}...` : text);
}

function isBinary(bytes: Buffer | null): bytes is Buffer {
  return bytes !== null && !isUtf8(bytes);
}

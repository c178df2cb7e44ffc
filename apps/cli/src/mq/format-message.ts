import { isUtf8 } from "node:buffer";
import type { ReceivedMessage } from "@dt/mq";

const NEWLINE = Buffer.from("\n");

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

/** Bytes that are not UTF-8 go into separate base64 fields. */
export function messageJson(message: ReceivedMessage): object {
  const json: MessageJson = message.toJSON();
  const { key, value, headers } = message;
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

function isBinary(bytes: Buffer | null): bytes is Buffer {
  return bytes !== null && !isUtf8(bytes);
}

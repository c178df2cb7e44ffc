// Hot path: `checkMessage`, per message. Bench: apps/bench mq. It allocates nothing for a valid message.
import { isUint8Array } from "node:util/types";
import type { BytesInput, RecordInput } from "../../batch/batch-writer.ts";
import { MqError } from "../../errors.ts";
import { ReceivedMessage } from "../consumer/received-message.ts";

/**
 * A message to send. Other fields are ignored, so a row of a database can be a message. Fields that look like a misplaced or misspelled
 * option, such as `delayMs`, `tag` and `header`, are rejected.
 */
export interface Message extends RecordInput {
  /**
   * The target partition. Default: chosen by the key, or else by the job id, or else the partition
   * currently used for keyless messages.
   */
  readonly partition?: number | undefined;
  /** The RPC request or received message whose trace this message continues. It sets the `traceparent` header. */
  readonly parent?: { readonly traceparent: string | null } | undefined;
}

/** A message, or a string or bytes as shorthand for a message with that value. */
export type MessageInput = Message | BytesInput;

/** Ignoring one of these would deliver a message too early, to the wrong queue or without a part of it. */
const MISPLACED: ReadonlySet<string> = new Set([
  "delayMs",
  "delay",
  "tag",
  "header",
  "Headers",
  "Key",
  "Partition",
  "timestampMS",
]);

/** Returns DT_MQ_OPTIONS, which names the wrong field, or null for a valid message. `index` is its position in a `sendBatch`. */
export function checkMessage(input: unknown, index: number = -1): MqError | null {
  const problem = findProblem(input);
  if (problem === null) {
    return null;
  }
  const name = index < 0 ? "message" : `messages[${index}]`;
  return new MqError({ code: "DT_MQ_OPTIONS", problems: [name + problem] });
}

export function isBytesInput(input: unknown): input is BytesInput {
  // Only `isUint8Array` recognizes the arrays of another realm, but it is slower.
  return (
    typeof input === "string" ||
    input instanceof Uint8Array ||
    (ArrayBuffer.isView(input) && isUint8Array(input))
  );
}

/** The copy shares nothing mutable with the caller. */
export function copyMessage(message: Message): Message {
  const { key, value, headers, timestampMs, partition, parent } = message;
  const copies =
    headers && Object.entries(headers).map(([name, bytes]) => [name, copyBytes(bytes)] as const);
  return {
    key: copyBytes(key),
    value: copyBytes(value),
    headers: copies && Object.fromEntries(copies),
    timestampMs,
    partition,
    parent: parent && { traceparent: parent.traceparent },
  };
}

/** The memory that `copyMessage` takes for buffers. Strings are shared. */
export function copiedBytes({ key, value, headers }: Message): number {
  let sum = 0;
  for (const field of [key, value, ...Object.values(headers ?? {})]) {
    sum += typeof field === "string" ? 0 : (field?.length ?? 0);
  }
  return sum;
}

function copyBytes(input: BytesInput | null | undefined): BytesInput | null {
  if (input === undefined || input === null) {
    return null;
  }
  return typeof input === "string" ? input : Buffer.from(input);
}

function findProblem(input: unknown): string | null {
  if (isBytesInput(input) || input instanceof ReceivedMessage) {
    return null;
  }
  if (
    typeof input !== "object" ||
    input === null ||
    Array.isArray(input) ||
    ArrayBuffer.isView(input)
  ) {
    return ": is not a string, a Uint8Array or an object with a value";
  }
  for (const name in input) {
    if (name !== "value" && name !== "key" && name !== "headers" && MISPLACED.has(name)) {
      const remedy = name.startsWith("delay")
        ? "; to delay a job, pass delayMs to a typed topic's send or to asJob"
        : "";
      return `.${name}: unknown option; a message has value, key, headers, partition, timestampMs and parent${remedy}`;
    }
  }
  const { key, value, headers, partition, parent } = input as Record<keyof Message, unknown>;
  if (value === undefined) {
    return ".value: is missing";
  }
  if (!isField(value)) {
    return ".value: is not a string, a Uint8Array or null; serialize it first, for example with JSON.stringify";
  }
  if (!isField(key)) {
    return ".key: is not a string, a Uint8Array or null";
  }
  if (partition !== undefined && typeof partition !== "number") {
    return ".partition: is not a number";
  }
  if (parent !== undefined && isMistakenParent(parent)) {
    return ".parent: is not an object with a traceparent";
  }
  return headers === undefined ? null : findHeaderProblem(headers);
}

function findHeaderProblem(headers: unknown): string | null {
  // The entries of a Map or of fetch's Headers are not properties, and would be lost.
  if (typeof headers !== "object" || headers === null || Symbol.iterator in headers) {
    return ".headers: is not a plain object";
  }
  for (const name in headers) {
    if (!isField((headers as Record<string, unknown>)[name])) {
      return `.headers.${name}: is not a string, a Uint8Array or null`;
    }
  }
  return null;
}

/** Only a value that is meant as a trace can be a mistake. Any other `parent`, such as the id of a row, is ignored. */
function isMistakenParent(parent: unknown): boolean {
  if (typeof parent === "string") {
    return parent === "00" || parent.startsWith("00-");
  }
  const traceparent = (parent as Message["parent"] | null)?.traceparent ?? null;
  return traceparent !== null && typeof traceparent !== "string";
}

function isField(input: unknown): boolean {
  return input === undefined || input === null || isBytesInput(input);
}

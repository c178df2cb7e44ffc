// Hot path: `checkMessage`, per message. Bench: apps/bench mq. It allocates nothing for a valid message.
import { isUint8Array } from "node:util/types";
import type { BytesInput, RecordInput } from "../../batch/batch-writer.ts";
import { MqError } from "../../errors.ts";
import { ReceivedMessage } from "../consumer/received-message.ts";

/** A message to send. Any other field is rejected with DT_MQ_OPTIONS. */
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

/** What to use instead of the options of a job, and of those of other job queues. */
const REMEDIES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    "pass it to a typed topic's send or to asJob": ["delayMs", "tag", "id"],
    "send the job with topic.queue(name).send": [
      "runAt",
      "priority",
      "unique",
      "keepResult",
      "maxTries",
      "retryMs",
      "maxRetryMs",
      "timeoutMs",
    ],
    'use id with unique: "ignore"': ["jobId", "singletonKey"],
    "use id and unique": ["deduplication", "debounce", "singletonSeconds"],
    "use maxTries": ["attempts", "retryLimit"],
    "use retryMs and maxRetryMs": ["backoff", "retryDelay", "retryBackoff", "retryDelayMax"],
    "use runAt or delayMs": ["delay", "startAfter"],
    "use timeoutMs": ["timeout", "expireInSeconds"],
    "use topic.storeSchedule": ["repeat"],
    "use the queue setting keepFinishedMs": ["removeOnComplete", "removeOnFail"],
    "use priority": ["lifo"],
    "use key and the queue setting keyConcurrency": ["group"],
    "use the worker option deadLetterTopic": ["deadLetter"],
  }).flatMap(([remedy, names]) => names.map((name) => [name, remedy] as const)),
);
const NO_REMEDY = "check its spelling, and put your own data in the value";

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
    if (!isFieldName(name) && input[name as keyof object] !== undefined) {
      return `.${name}: unknown option; ${REMEDIES.get(name) ?? NO_REMEDY}`;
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
  if (parent !== undefined && parent !== null && !isTrace(parent)) {
    return ".parent: is not an object with a traceparent; a parent job must wait for its steps itself";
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

function isFieldName(name: string): name is keyof Message {
  return (
    name === "value" ||
    name === "key" ||
    name === "headers" ||
    name === "partition" ||
    name === "timestampMs" ||
    name === "parent"
  );
}

function isTrace(parent: unknown): boolean {
  if (typeof parent !== "object" || parent === null || !("traceparent" in parent)) {
    return false;
  }
  return typeof (parent.traceparent ?? "") === "string";
}

function isField(input: unknown): boolean {
  return input === undefined || input === null || isBytesInput(input);
}

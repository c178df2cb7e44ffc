import { is } from "@dt/codec/internal";
import { JobHeader } from "../../batch/job-headers.ts";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import { resolveOptions } from "../check-options.ts";
import {
  checkMessage,
  isBytesInput,
  type Message,
  type MessageInput,
} from "../producer/message.ts";
import { ReceivedMessage } from "../consumer/received-message.ts";

/** What work queues are to know of a message. */
export interface JobOptions {
  /** No worker gets it before so many milliseconds are over. */
  readonly delayMs?: number;
  /** Queues for other tags pass over it. */
  readonly tag?: string;
  /** Queues pass over a message when they have had one with the same id within an hour. */
  readonly id?: string;
}

const DEFAULTS: { readonly [K in keyof JobOptions]-?: Required<JobOptions>[K] | null } = {
  delayMs: null,
  tag: null,
  id: null,
};

const HEADER = is.nullable(is.matching("a string", isBytesInput));
const RULES = { delayMs: is.nullable(is.integer(0, MAX_PAUSE_MS)), tag: HEADER, id: HEADER };

/** The message with headers that say it. Throws DT_MQ_OPTIONS. */
export function asJob(input: MessageInput, options: JobOptions): Message {
  const error = checkMessage(input);
  if (error !== null) {
    throw error;
  }
  const { delayMs, tag, id } = resolveOptions(options, DEFAULTS, RULES);
  const headers: Record<string, string> = {};
  if (delayMs !== null) {
    headers[JobHeader.deliverAt] = String(Date.now() + delayMs);
  }
  if (tag !== null) {
    headers[JobHeader.tag] = tag;
  }
  if (id !== null) {
    headers[JobHeader.id] = id;
  }
  const message: Message = isBytesInput(input) ? { value: input } : input;
  // A received message has getters, which a spread does not copy.
  const fields =
    message instanceof ReceivedMessage ? { key: message.key, value: message.value } : message;
  return { ...fields, headers: { ...message.headers, ...headers } };
}

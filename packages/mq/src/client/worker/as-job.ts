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

/** Options that control how work queues deliver a message. */
export interface JobOptions {
  /** The delay before the job can be delivered, in milliseconds. */
  readonly delayMs?: number;
  /** Queues that filter on other tags skip the job. */
  readonly tag?: string;
  /**
   * A deduplication id, which must not be empty. Queues skip the job if they have seen the same id within an hour, even if
   * that job has failed. Removing a job frees its id. Each partition remembers its own ids. Before a queue's first worker,
   * an id counts across all tags. The header is `message-id`.
   */
  readonly id?: string;
}

const DEFAULTS: { readonly [K in keyof JobOptions]-?: Required<JobOptions>[K] | null } = {
  delayMs: null,
  tag: null,
  id: null,
};

const HEADER = is.nullable(is.matching("a string", isBytesInput));
const ID = is.nullable(
  is.matching("a non-empty string", (id: unknown) => isBytesInput(id) && id.length > 0),
);
const RULES = { delayMs: is.nullable(is.integer(0, MAX_PAUSE_MS)), tag: HEADER, id: ID };

/** Returns the message with headers that carry the job options. Throws DT_MQ_OPTIONS. */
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

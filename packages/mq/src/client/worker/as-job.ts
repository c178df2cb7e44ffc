import { JobHeader } from "../../batch/job-headers.ts";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import { checkIntegers, rejectProblems, withDefaults } from "../check-options.ts";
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

/** The message with headers that say it. Throws DT_MQ_OPTIONS. */
export function asJob(input: MessageInput, options: JobOptions): Message {
  const error = checkMessage(input);
  if (error !== null) {
    throw error;
  }
  const problems: string[] = [];
  const { delayMs, tag, id } = withDefaults(options, DEFAULTS, problems);
  const headers: Record<string, string> = {};
  if (delayMs !== null) {
    checkIntegers({ delayMs }, { delayMs: [0, MAX_PAUSE_MS] }, problems);
    headers[JobHeader.deliverAt] = String(Date.now() + Number(delayMs));
  }
  for (const [name, value] of [
    ["tag", tag],
    ["id", id],
  ] as const) {
    if (isBytesInput(value)) {
      headers[JobHeader[name]] = value;
    } else if (value !== null) {
      problems.push(`${name}: is not a string`);
    }
  }
  rejectProblems(problems);
  const message: Message = isBytesInput(input) ? { value: input } : input;
  // A received message has getters, which a spread does not copy.
  const fields =
    message instanceof ReceivedMessage ? { key: message.key, value: message.value } : message;
  return { ...fields, headers: { ...message.headers, ...headers } };
}

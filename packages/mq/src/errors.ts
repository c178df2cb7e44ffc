import { OptionChecker } from "@dt/codec/internal";
import type { StoredRun } from "./delivery.ts";
import type { RejectionCode } from "./rejection.ts";

/** What went wrong, with the facts that belong to it. The README lists every code with what to do about it. */
export type MqFault =
  /** The partition refused the request; nothing was changed. */
  | { readonly code: RejectionCode; readonly reason: string }
  /** A batch is compressed in a way that this process does not know, or is damaged. */
  | { readonly code: "DT_MQ_CODEC"; readonly codec: number; readonly reason: string }
  /** There is no such topic. */
  | { readonly code: "DT_MQ_TOPIC_UNKNOWN"; readonly topic: string }
  | { readonly code: "DT_MQ_TOPIC_EXISTS"; readonly topic: string }
  /** A topic cannot be as it is described; every problem. Nothing was changed. */
  | {
      readonly code: "DT_MQ_TOPIC_INVALID";
      readonly topic: string;
      readonly problems: readonly string[];
    }
  /** Nobody has used a consumer group of this name lately. */
  | { readonly code: "DT_MQ_GROUP_UNKNOWN"; readonly group: string }
  | {
      readonly code: "DT_MQ_PARTITION_UNKNOWN";
      readonly topic: string;
      readonly partition: number;
    }
  /** Some messages of a call are stored, here named, and others are not; the cause says why. */
  | { readonly code: "DT_MQ_INCOMPLETE"; readonly stored: readonly StoredRun[] }
  /** So many messages wait already; this one was not taken. */
  | { readonly code: "DT_MQ_PRODUCER_FULL"; readonly messages: number }
  /** The messages from where a reader stands are gone; the partition begins at `startOffset`. */
  | {
      readonly code: "DT_MQ_OFFSET_TRIMMED";
      readonly topic: string;
      readonly partition: number;
      readonly offset: number;
      readonly startOffset: number;
    }
  /** The producer or the consumer is closed. */
  | { readonly code: "DT_MQ_CLOSED" }
  /** The answer makes no sense to this client; a message may have been stored. */
  | { readonly code: "DT_MQ_BAD_REPLY" }
  /** The bytes are no snapshot of a partition; its state is as it was. */
  | { readonly code: "DT_MQ_BAD_SNAPSHOT"; readonly reason: string }
  /** Options are wrong; every problem with its path. */
  | { readonly code: "DT_MQ_OPTIONS"; readonly problems: readonly string[] };

/** Codes after which a message may be there although it was not acknowledged. */
const MAY_HAVE_EXECUTED: ReadonlySet<MqFault["code"]> = new Set([
  "DT_MQ_BAD_REPLY",
  "DT_MQ_INCOMPLETE",
  "DT_MQ_PRODUCER_UNKNOWN",
]);

/** Every error of this package. Match on `code`. */
export class MqError extends Error {
  override readonly name = "MqError" as const;
  readonly code: MqFault["code"];
  readonly fault: MqFault;
  /** False when a message was certainly not stored and never will be. */
  readonly mayHaveExecuted: boolean;

  constructor(fault: MqFault, options?: ErrorOptions) {
    super(`${fault.code}: ${describe(fault)}`, options);
    this.code = fault.code;
    this.fault = fault;
    this.mayHaveExecuted = MAY_HAVE_EXECUTED.has(fault.code);
  }
}

function describe(fault: MqFault): string {
  switch (fault.code) {
    case "DT_MQ_OPTIONS":
      return fault.problems.join("; ");
    case "DT_MQ_CODEC":
      return `the codec ${fault.codec} ${fault.reason}`;
    case "DT_MQ_TOPIC_UNKNOWN":
      return `there is no topic ${JSON.stringify(fault.topic)}`;
    case "DT_MQ_TOPIC_EXISTS":
      return `there is a topic ${JSON.stringify(fault.topic)} already`;
    case "DT_MQ_TOPIC_INVALID":
      return `topic ${JSON.stringify(fault.topic)}: ${fault.problems.join("; ")}`;
    case "DT_MQ_GROUP_UNKNOWN":
      return `there is no consumer group ${JSON.stringify(fault.group)}`;
    case "DT_MQ_PARTITION_UNKNOWN":
      return `the topic ${JSON.stringify(fault.topic)} has no partition ${fault.partition}`;
    case "DT_MQ_INCOMPLETE":
      return "only some of the messages are stored, see the cause";
    case "DT_MQ_PRODUCER_FULL":
      return `${fault.messages} messages wait already`;
    case "DT_MQ_OFFSET_TRIMMED":
      return (
        `the messages from ${fault.offset} on are gone: partition ${fault.partition} of ` +
        `${JSON.stringify(fault.topic)} begins at ${fault.startOffset}`
      );
    case "DT_MQ_CLOSED":
      return "it is closed";
    case "DT_MQ_BAD_REPLY":
      return "the reply could not be decoded";
    default:
      return fault.reason;
  }
}

/** Throws DT_MQ_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new MqError({ code: "DT_MQ_OPTIONS", problems }),
);

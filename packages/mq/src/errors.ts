import { CodedError, OptionChecker } from "@dt/codec/internal";
import type { StoredRun } from "./delivery.ts";
import type { RejectionCode } from "./rejection.ts";

/** The position of a stored batch. */
export interface BatchPosition {
  readonly topic: string;
  readonly partition: number;
  /** The offset of its first message. */
  readonly offset: number;
  /** The offset after its last message. Seek to it to skip the batch. */
  readonly nextOffset: number;
}

/** The code and details of an `MqError`. The error reference lists every code and how to handle it. */
export type MqFault =
  /** The request was rejected. Nothing was changed. */
  | { readonly code: RejectionCode; readonly reason: string }
  /**
   * A batch uses an unsupported compression codec or is corrupt. Consumers and workers also name the batch.
   * Remedy: Pass the codec in `codecs`, or skip the batch.
   */
  | ({
      readonly code: "DT_MQ_CODEC";
      readonly codec: number;
      readonly reason: string;
    } & Partial<BatchPosition>)
  /**
   * The topic does not exist.
   * Remedy: Create it with `createTopic` or `dt mq topic create`.
   */
  | { readonly code: "DT_MQ_TOPIC_UNKNOWN"; readonly topic: string }
  /**
   * A topic with this name exists.
   * Remedy: Use it, or choose another name.
   */
  | { readonly code: "DT_MQ_TOPIC_EXISTS"; readonly topic: string }
  /**
   * The topic settings are invalid. Lists every problem. Nothing was changed.
   * Remedy: Fix each item of `fault.problems`.
   */
  | {
      readonly code: "DT_MQ_TOPIC_INVALID";
      readonly topic: string;
      readonly problems: readonly string[];
    }
  /**
   * The consumer group does not exist or has expired.
   * Remedy: Check `dt mq group list`.
   */
  | { readonly code: "DT_MQ_GROUP_UNKNOWN"; readonly group: string }
  /**
   * The topic has no such partition.
   * Remedy: Partitions are numbered from 0.
   */
  | {
      readonly code: "DT_MQ_PARTITION_UNKNOWN";
      readonly topic: string;
      readonly partition: number;
    }
  /**
   * `sendBatch` or `retryDeadLetters` failed partly. `fault.stored` lists the acknowledged messages. The
   * request may have been executed.
   * Remedy: Check `cause`. Sending the whole batch again creates duplicates.
   */
  | { readonly code: "DT_MQ_INCOMPLETE"; readonly stored: readonly StoredRun[] }
  /**
   * The producer's queue is full. The message was not accepted.
   * Remedy: Await pending sends before you send more.
   */
  | { readonly code: "DT_MQ_PRODUCER_FULL"; readonly messages: number }
  /**
   * The requested messages were deleted. The partition starts at `startOffset`.
   * Remedy: Seek to `fault.startOffset`.
   */
  | {
      readonly code: "DT_MQ_OFFSET_TRIMMED";
      readonly topic: string;
      readonly partition: number;
      readonly offset: number;
      readonly startOffset: number;
    }
  /**
   * The codec or schema of a typed topic rejected a value. For a received message, the fault has its
   * position.
   * Remedy: Check `fault.problems`. A consumer or group stays at that message: update its schema, or skip it with `onUnreadable` or `dt mq seek`.
   */
  | {
      readonly code: "DT_MQ_VALUE_INVALID";
      readonly topic: string;
      readonly problems: readonly string[];
      readonly partition?: number;
      readonly offset?: number;
      readonly nextOffset?: number;
    }
  /**
   * The topic has work queues, but not this one. Nothing was changed.
   * Remedy: Check `dt mq queue list`, or create the queue with `configure({})`.
   */
  | { readonly code: "DT_MQ_QUEUE_UNKNOWN"; readonly topic: string; readonly queue: string }
  /**
   * The job has failed for good.
   * Remedy: Read `fault.reason`, and call `retry` when the cause is fixed.
   */
  | { readonly code: "DT_MQ_JOB_FAILED"; readonly reason: string }
  /**
   * The awaited job has completed, but its result is too large or is not JSON, so it was not stored.
   * Remedy: Do not send the job again. Read `fault.reason`, and change what the handler returns.
   */
  | { readonly code: "DT_MQ_RESULT_INVALID"; readonly reason: string }
  /**
   * The awaited job was canceled, removed, replaced or lost in a restore or recovery, was sent without `keepResult`, or its result has expired.
   * A job that was sent just before the loss may have survived, and can still run.
   * Remedy: Send it with `keepResult`, or raise `resultRetentionMs`.
   */
  | { readonly code: "DT_MQ_JOB_GONE" }
  /**
   * The producer, consumer or worker is closed.
   * Remedy: Create a new one.
   */
  | { readonly code: "DT_MQ_CLOSED" }
  /**
   * The response could not be decoded. A message may have been stored.
   * Remedy: Use compatible client and server versions.
   */
  | { readonly code: "DT_MQ_BAD_REPLY" }
  /**
   * The snapshot is malformed. The state is unchanged.
   * Remedy: Check the node with `dt log verify`.
   */
  | { readonly code: "DT_MQ_BAD_SNAPSHOT"; readonly reason: string }
  /**
   * Options or message fields are invalid.
   * Remedy: Fix each item of `fault.problems`.
   */
  | { readonly code: "DT_MQ_OPTIONS"; readonly problems: readonly string[] };

/** Codes after which an unacknowledged message may have been stored. */
const MAY_HAVE_EXECUTED: ReadonlySet<MqFault["code"]> = new Set([
  "DT_MQ_BAD_REPLY",
  "DT_MQ_INCOMPLETE",
  "DT_MQ_PRODUCER_UNKNOWN",
]);

/** The error class of this package. Match on `code`. */
export class MqError extends CodedError<MqFault> {
  override readonly name = "MqError" as const;

  constructor(fault: MqFault, options?: ErrorOptions) {
    super(fault, describe(fault), MAY_HAVE_EXECUTED.has(fault.code), options);
  }
}

function describe(fault: MqFault): string {
  switch (fault.code) {
    case "DT_MQ_OPTIONS":
      return fault.problems.join("; ");
    case "DT_MQ_CODEC":
      return (
        `compression codec ${fault.codec} ${fault.reason}` +
        (fault.topic === undefined
          ? ""
          : ` at offset ${fault.offset} of partition ${fault.partition} of topic ` +
            `${JSON.stringify(fault.topic)}; the next batch starts at offset ${fault.nextOffset}`)
      );
    case "DT_MQ_TOPIC_UNKNOWN":
      return `topic ${JSON.stringify(fault.topic)} does not exist`;
    case "DT_MQ_TOPIC_EXISTS":
      return `topic ${JSON.stringify(fault.topic)} already exists`;
    case "DT_MQ_TOPIC_INVALID":
      return `topic ${JSON.stringify(fault.topic)}: ${fault.problems.join("; ")}`;
    case "DT_MQ_VALUE_INVALID":
      return (
        "invalid value " +
        (fault.offset === undefined
          ? "for"
          : `at offset ${fault.offset} of partition ${fault.partition} of`) +
        ` topic ${JSON.stringify(fault.topic)}: ${fault.problems.join("; ")}`
      );
    case "DT_MQ_GROUP_UNKNOWN":
      return `consumer group ${JSON.stringify(fault.group)} does not exist`;
    case "DT_MQ_PARTITION_UNKNOWN":
      return `topic ${JSON.stringify(fault.topic)} has no partition ${fault.partition}`;
    case "DT_MQ_INCOMPLETE":
      return "only some of the messages were stored; see the cause";
    case "DT_MQ_PRODUCER_FULL":
      return `the producer queue is full (${fault.messages} messages); the message was not sent`;
    case "DT_MQ_OFFSET_TRIMMED":
      return (
        `offset ${fault.offset} is no longer available: partition ${fault.partition} of topic ` +
        `${JSON.stringify(fault.topic)} starts at offset ${fault.startOffset}`
      );
    case "DT_MQ_QUEUE_UNKNOWN":
      return `topic ${JSON.stringify(fault.topic)} has no work queue ${JSON.stringify(fault.queue)}`;
    case "DT_MQ_JOB_GONE":
      return "the job has no result: it was removed or replaced, it was canceled, it was sent without keepResult, its result has expired, or it was sent just before a recovery and may still run";
    case "DT_MQ_RESULT_INVALID":
      return `the job has completed, but its result was not stored: ${fault.reason}`;
    case "DT_MQ_CLOSED":
      return "the producer, consumer or worker is closed";
    case "DT_MQ_BAD_REPLY":
      return "the response could not be decoded";
    default:
      return fault.reason;
  }
}

/** Throws DT_MQ_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new MqError({ code: "DT_MQ_OPTIONS", problems }),
);

// Hot path: per message. Bench: apps/bench mq.
import { parseTraceparent } from "@dt/rpc/internal";
import { readHeaders, type RecordCursor } from "../../batch/record-cursor.ts";

/** The partition that a message came from. */
export interface MessageSource {
  readonly topic: string;
  readonly partition: number;
}

/** The spans of traced handlers. A field would cost memory in every message. */
const spans = new WeakMap<ReceivedMessage, string>();

export function setTraceparent(message: ReceivedMessage, traceparent: string): void {
  spans.set(message, traceparent);
}

/**
 * A consumed message. Its key, value and headers are views into the fetch response. Copy them if you
 * keep a few of many messages for a long time, because a view retains the whole response.
 */
export class ReceivedMessage {
  readonly offset: number;
  /** The producer's timestamp, in milliseconds since the epoch. */
  readonly timestampMs: number;
  readonly #source: MessageSource;
  readonly #buf: Buffer;
  readonly #keyStart: number;
  readonly #keyEnd: number;
  readonly #valueStart: number;
  readonly #valueEnd: number;
  readonly #headersStart: number;
  readonly #headerCount: number;

  constructor(source: MessageSource, offset: number, timestampMs: number, cursor: RecordCursor) {
    this.offset = offset;
    this.timestampMs = timestampMs;
    this.#source = source;
    this.#buf = cursor.buf;
    this.#keyStart = cursor.keyStart;
    this.#keyEnd = cursor.keyEnd;
    this.#valueStart = cursor.valueStart;
    this.#valueEnd = cursor.valueEnd;
    this.#headersStart = cursor.headersStart;
    this.#headerCount = cursor.headerCount;
  }

  get topic(): string {
    return this.#source.topic;
  }

  get partition(): number {
    return this.#source.partition;
  }

  /** Null if the message has no key. */
  get key(): Buffer | null {
    return this.#keyStart < 0 ? null : this.#buf.subarray(this.#keyStart, this.#keyEnd);
  }

  /** Null for a tombstone. */
  get value(): Buffer | null {
    return this.#valueStart < 0 ? null : this.#buf.subarray(this.#valueStart, this.#valueEnd);
  }

  /** Returns the value decoded as UTF-8, or an empty string if the value is null. */
  text(): string {
    return this.#valueStart < 0 ? "" : this.#buf.toString("utf8", this.#valueStart, this.#valueEnd);
  }

  /** The headers by name. If a name occurs more than once, the last value wins. */
  get headers(): Readonly<Record<string, Buffer | null>> {
    const headers = Object.create(null) as Record<string, Buffer | null>;
    if (this.#headerCount > 0) {
      const buf = this.#buf;
      readHeaders(buf, this.#headersStart, this.#headerCount, (keyStart, keyEnd, start, end) => {
        const name = buf.toString("utf8", keyStart, keyEnd);
        headers[name] = start < 0 ? null : buf.subarray(start, end);
      });
    }
    return headers;
  }

  /** Cheaper than `headers`. @internal */
  hasHeader(name: Buffer): boolean {
    let isFound = false;
    if (this.#headerCount > 0) {
      readHeaders(this.#buf, this.#headersStart, this.#headerCount, (start, end) => {
        isFound ||= end - start === name.length && name.compare(this.#buf, start, end) === 0;
      });
    }
    return isFound;
  }

  /**
   * The W3C traceparent of the handler's span, or else of the sender. Null if there is no valid one. To continue the
   * trace, pass this message as the `parent` of a send or of an RPC call.
   */
  get traceparent(): string | null {
    const header = this.#headerCount === 0 ? null : this.headers["traceparent"];
    return spans.get(this) ?? (header ? parseTraceparent(header.toString()) : null);
  }

  /** Always 0: as the `parent` of an RPC call, a message sets no deadline. */
  get deadlineMs(): number {
    return 0;
  }

  /** Returns a plain object with the key, value and headers decoded as UTF-8. */
  toJSON(): object {
    const { topic, partition, offset, timestampMs, headers } = this;
    const texts = Object.entries(headers).map(([name, value]) => [name, value?.toString() ?? null]);
    return {
      topic,
      partition,
      offset,
      timestampMs,
      key: this.key?.toString() ?? null,
      value: this.value?.toString() ?? null,
      ...(texts.length === 0 ? {} : { headers: Object.fromEntries(texts) }),
    };
  }
}

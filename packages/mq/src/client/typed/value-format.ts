import {
  describeIssue,
  is,
  isStandardSchema,
  messageOf,
  type SchemaResult,
} from "@dt/codec/internal";
import type { BytesInput } from "../../batch/batch-writer.ts";
import { MqError } from "../../errors.ts";
import { resolveOptions } from "../check-options.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import { stringifyValue } from "../json-value.ts";
import { isBytesInput } from "../producer/message.ts";

/** Converts the values of a typed topic to and from bytes. Either function throws to reject a value. */
export interface ValueCodec<T> {
  encode(value: T): BytesInput;
  decode(bytes: Buffer): T;
}

/** A validator that implements version 1 of Standard Schema, as Zod, Valibot and ArkType do. */
export interface StandardSchema<In, Out = In> {
  readonly "~standard": {
    readonly version: 1;
    readonly validate: (value: unknown) => SchemaResult<Out> | Promise<SchemaResult<Out>>;
    readonly types?: { readonly input: In; readonly output: Out } | undefined;
  };
}

/** Options of `MqConnection.topic`. Senders pass an `In`, and readers receive an `Out`. */
export interface TopicOptions<In, Out = In> {
  /**
   * Validates each value when it is sent and when it is received. The topic stores the value that you pass,
   * and readers receive the schema's output. A send validates the value after encoding and decoding it, so
   * it rejects what readers would reject, such as a `Date` in JSON. Default: none.
   */
  readonly schema?: StandardSchema<In, Out> | undefined;
  /**
   * Default: JSON. A send then rejects what JSON would lose, such as a `Set`, a `Map`, NaN or an instance of a class. A
   * value with a `toJSON` method, such as a `Date`, arrives as the result of that method.
   */
  readonly codec?: ValueCodec<In> | undefined;
  /** Sends null as a tombstone, and reads a tombstone as null. A schema must accept null. Default false. */
  readonly tombstones?: boolean | undefined;
}

const UTF8 = new TextDecoder("utf-8", { fatal: true });

const JSON_CODEC: ValueCodec<unknown> = {
  encode: (value) => stringifyValue(value) as string,
  decode: (bytes) => JSON.parse(UTF8.decode(bytes)) as unknown,
};

const RULES = {
  schema: is.matching("a Standard Schema", isStandardSchema),
  tombstones: is.boolean,
  codec: is.shape({ encode: is.func, decode: is.func }, is.objectOrClass),
};

/** Encodes, decodes and validates the values of a topic. Every failure is DT_MQ_VALUE_INVALID. */
export class ValueFormat<In, Out> {
  readonly #topic: string;
  readonly #codec: ValueCodec<unknown>;
  readonly #hasTombstones: boolean;
  readonly #schema: StandardSchema<In, Out> | null;

  constructor(topic: string, options: TopicOptions<In, Out>) {
    const { codec, schema, tombstones } = resolveOptions(
      options,
      { codec: JSON_CODEC, schema: null, tombstones: false },
      RULES,
    );
    this.#topic = topic;
    this.#hasTombstones = tombstones;
    this.#codec = codec;
    this.#schema = schema;
  }

  encode(value: In): BytesInput | null {
    if (value === null && this.#hasTombstones) {
      return null;
    }
    let encoded: unknown;
    try {
      encoded = this.#codec.encode(value);
    } catch (cause) {
      throw this.#invalid([messageOf(cause)], null, { cause });
    }
    if (!isBytesInput(encoded)) {
      const missing = value === undefined ? "value is missing: undefined " : "";
      throw this.#invalid([`${missing}does not encode to a string or a Uint8Array`], null);
    }
    return encoded;
  }

  /** Validates encoded values as a reader will, because encoding can change a value. Null without a schema. */
  check(messages: readonly { readonly value: BytesInput | null }[]): Promise<unknown> | null {
    return this.#schema === null
      ? null
      : Promise.all(
          messages.map(({ value }) => this.#read(value === null ? null : Buffer.from(value), null)),
        );
  }

  decode(message: ReceivedMessage): Promise<Out> {
    return this.#read(message.value, message);
  }

  async #read(bytes: Buffer | null, message: ReceivedMessage | null): Promise<Out> {
    if (bytes === null && !this.#hasTombstones) {
      throw this.#invalid(["the message has no value"], message);
    }
    let result: SchemaResult<Out>;
    try {
      const value = bytes === null ? null : this.#codec.decode(bytes);
      if (this.#schema === null) {
        return value as Out;
      }
      result = (await this.#schema["~standard"].validate(value)) ?? { value: value as Out };
    } catch (cause) {
      throw this.#invalid([messageOf(cause)], message, { cause });
    }
    if (result.issues) {
      throw this.#invalid(
        result.issues.map((issue) => describeIssue(issue, ".")),
        message,
      );
    }
    return result.value;
  }

  #invalid(
    problems: readonly string[],
    message: ReceivedMessage | null,
    options?: ErrorOptions,
  ): MqError {
    const position = message && {
      topic: message.topic,
      partition: message.partition,
      offset: message.offset,
      nextOffset: message.offset + 1,
    };
    return new MqError(
      { code: "DT_MQ_VALUE_INVALID", topic: this.#topic, problems, ...position },
      options,
    );
  }
}

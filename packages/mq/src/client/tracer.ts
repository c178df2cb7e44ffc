import { randomUUID } from "node:crypto";
import { isPromise } from "@dt/codec/internal";
import { RpcError, Status, type Span, type TracingOptions } from "@dt/rpc";
import { parseTraceparent } from "@dt/rpc/internal";
import { MqCommand } from "../command/numbers.ts";
import { setTraceparent, type ReceivedMessage } from "./consumer/received-message.ts";
import { isBytesInput, type Message, type MessageInput } from "./producer/message.ts";

/** A span that has not ended. */
interface OpenSpan extends Pick<Span, "kind" | "command" | "method" | "startedMs"> {
  readonly traceparent: string;
  readonly parent: string | null;
}

/** Returns the message with the `traceparent` header of its parent, if it has one. */
export function withParent(message: Message): Message {
  const traceparent = validOrNull(message.parent?.traceparent);
  return traceparent === null ? message : withHeader(message, traceparent);
}

/** Creates a span for each sent message and for each call of a handler. */
export class Tracer {
  readonly #options: TracingOptions;

  constructor(options: TracingOptions) {
    this.#options = options;
  }

  /** Passes `send` the messages with the `traceparent` headers of their spans, which end with its result. */
  send<T>(
    topic: string,
    inputs: readonly MessageInput[],
    send: (messages: readonly Message[]) => Promise<T>,
  ): Promise<T> {
    const spans: OpenSpan[] = [];
    const messages = inputs.map((input) => {
      const message: Message = isBytesInput(input) ? { value: input } : input;
      const parent =
        validOrNull(message.parent?.traceparent) ?? validOrNull(message.headers?.["traceparent"]);
      const span = this.#begin("client", MqCommand.produce, `send ${topic}`, parent);
      spans.push(span);
      return withHeader(message, span.traceparent);
    });
    return this.#during(spans, () => send(messages));
  }

  /** Returns a handler that runs `handle` in a span. `command` is the one that delivers the messages. */
  wrap<A extends unknown[], T>(
    command: number,
    handle: (message: ReceivedMessage, ...rest: A) => Promise<T> | T,
  ): (message: ReceivedMessage, ...rest: A) => Promise<T> {
    return (message, ...rest) => {
      const span = this.#begin("server", command, `process ${message.topic}`, message.traceparent);
      setTraceparent(message, span.traceparent);
      return this.#during([span], () => handle(message, ...rest));
    };
  }

  #begin(kind: Span["kind"], command: number, method: string, parent: string | null): OpenSpan {
    const { sample } = this.#options;
    const traceId = parent?.slice(3, 35) ?? randomId();
    const isSampled = parent?.endsWith("1") ?? guarded(() => sample?.(command) ?? true) === true;
    const traceparent = `00-${traceId}-${randomId().slice(16)}-0${Number(isSampled)}`;
    return { kind, command, method, startedMs: performance.now(), traceparent, parent };
  }

  async #during<T>(spans: readonly OpenSpan[], work: () => Promise<T> | T): Promise<T> {
    try {
      const result = await work();
      spans.forEach((span) => this.#end(span, { status: Status.ok, code: null, error: null }));
      return result;
    } catch (error) {
      spans.forEach((span) => this.#end(span, failureOf(error)));
      throw error;
    }
  }

  #end({ traceparent, parent, ...fields }: OpenSpan, outcome: Outcome): void {
    const { onSpan } = this.#options;
    if (onSpan !== undefined && traceparent.endsWith("1")) {
      const span: Span = {
        ...fields,
        ...outcome,
        traceId: traceparent.slice(3, 35),
        spanId: traceparent.slice(36, 52),
        parentSpanId: parent?.slice(36, 52) ?? null,
        groupId: 0,
        endedMs: performance.now(),
      };
      guarded(() => onSpan(span));
    }
  }
}

type Outcome = Pick<Span, "status" | "code" | "error">;

function failureOf(error: unknown): Outcome {
  const { code, cause } = Object(error) as { code?: unknown; cause?: unknown };
  const rpcError = [error, cause].find((each) => each instanceof RpcError) ?? null;
  return {
    status: rpcError?.status ?? Status.internal,
    code: rpcError?.remoteCode ?? (typeof code === "string" ? code : null),
    error: rpcError,
  };
}

/** A received message has getters, which a spread does not copy. */
function withHeader(message: Message, traceparent: string): Message {
  const { key, value, headers, timestampMs, partition } = message;
  return { key, value, headers: { ...headers, traceparent }, timestampMs, partition };
}

function validOrNull(text: string | Uint8Array | null | undefined): string | null {
  if (text === undefined || text === null) {
    return null;
  }
  return parseTraceparent(typeof text === "string" ? text : Buffer.from(text).toString());
}

/** 32 hexadecimal digits. Neither half is zero. */
function randomId(): string {
  return randomUUID().replaceAll("-", "");
}

/** A hook that fails must not fail the message. */
function guarded(hook: () => unknown): unknown {
  try {
    const result = hook();
    return isPromise(result) ? result.then(undefined, warn) : result;
  } catch (error) {
    return warn(error);
  }
}

function warn(error: unknown): void {
  process.emitWarning(`a tracing hook failed: ${String(error)}`, "MqWarning");
}

import { ignore } from "@dt/codec/internal";
import { checkCreateClient } from "./check-service.ts";
import { MessageQueue } from "./message-queue.ts";
import { methodCommands, type MethodCommands } from "./method-command.ts";
import { StreamCall } from "./stream-call.ts";
import { callUnary, type CalledMethod } from "./unary-call.ts";
import type { MessageCodec } from "@dt/codec";
import { NO_OPTIONS, checkCallOptions, type MethodCallOptions } from "../outgoing/call-options.ts";
import { hasToWait, waitForConnection } from "./wait-for-connection.ts";
import { withMetadata, type Channel } from "./channel.ts";
import type {
  MethodDefinition,
  MethodKey,
  InputOf,
  ResponseOf,
  ServiceDefinition,
} from "./service-definition.ts";
import { mergeMetadata, type Metadata } from "../wire/metadata.ts";
import { failAtCaller } from "../errors.ts";
import { captured } from "./json-service.ts";

/** Options of `createClient`. */
export interface CreateClientOptions<D extends ServiceDefinition> {
  /** The target group, or 0 for none. Default: 0. */
  readonly groupId?: number;
  /** The default timeout of calls in milliseconds, or 0 for no deadline. Default: 0. */
  readonly timeoutMs?: number;
  /** Whether calls wait for a connection, within their timeout. Default: false. */
  readonly waitForConnection?: boolean;
  /** The metadata of every call. A call can add or override names. Default: none. */
  readonly metadata?: Metadata | undefined;
  /** Must match the `commands` passed to `addService`. */
  readonly commands?: MethodCommands<D>;
}

type Many<T> = AsyncIterable<T> | Iterable<T>;

/** The response stream of a call. Leaving the loop over it, or calling `return`, cancels the call. */
export type Responses<T> = AsyncIterableIterator<T, undefined> & AsyncDisposable;

/**
 * The client-side signature of a method. Unary and client-streaming methods return a promise, and
 * the others return an async iterable. The call starts immediately.
 *
 * Errors are RpcErrors, and an error thrown by the implementation arrives as DT_RPC_REMOTE. If the
 * iterable of requests throws, the call fails with DT_RPC_CANCELLED and that error as the cause.
 */
export type MethodCall<M extends MethodDefinition> = M["requestStream"] extends true
  ? M["responseStream"] extends true
    ? (requests: Many<InputOf<M>>, options?: MethodCallOptions) => Responses<ResponseOf<M>>
    : (requests: Many<InputOf<M>>, options?: MethodCallOptions) => Promise<ResponseOf<M>>
  : M["responseStream"] extends true
    ? (request: InputOf<M>, options?: MethodCallOptions) => Responses<ResponseOf<M>>
    : (request: InputOf<M>, options?: MethodCallOptions) => Promise<ResponseOf<M>>;

/** A typed client, with one function for each method of a service. */
export type ServiceClient<D extends ServiceDefinition> = {
  readonly [K in MethodKey<D>]: MethodCall<D["methods"][K]>;
};

/**
 * Creates a typed client for a service. The channel is an RpcClient, an RpcPool or a single connection,
 * over which a server can call a service of its client. Throws DT_RPC_SERVICE like `addService`.
 *
 * If the implementation returns or throws early, the caller stops reading its request iterable. If that
 * iterable throws, the call fails with DT_RPC_CANCELLED, with the exception as `cause`.
 */
export function createClient<D extends ServiceDefinition>(
  definition: D,
  channel: Channel,
  options: CreateClientOptions<D> = {},
): ServiceClient<D> {
  checkCreateClient(definition, channel, options);
  const { groupId = 0, timeoutMs = 0, waitForConnection: waits = false } = options;
  const client: Record<string, unknown> = {};
  for (const [key, { command, identity }] of methodCommands(definition, options.commands)) {
    const method = definition.methods[key];
    if (method !== undefined) {
      client[key] = callerOf(channel, {
        name: `${definition.fullName}/${method.name}`,
        command,
        identity,
        groupId,
        timeoutMs,
        waitForConnection: waits,
        metadata: options.metadata && mergeMetadata(options.metadata, undefined),
        requestType: method.requestType as MessageCodec<unknown>,
        requestStream: method.requestStream,
        responseType: method.responseType as MessageCodec<unknown>,
        responseStream: method.responseStream,
      });
    }
  }
  return Object.freeze(client) as ServiceClient<D>;
}

type Caller = (input: unknown, options?: MethodCallOptions) => unknown;

function callerOf(channel: Channel, method: CalledMethod): Caller {
  if (method.responseStream) {
    return (input, options = NO_OPTIONS) => {
      try {
        const request = method.requestStream ? input : captured(method.requestType, input);
        return openResponses(channel, method, request, options);
      } catch (error) {
        return failedResponses(error, method);
      }
    };
  }
  if (method.requestStream) {
    const send = async (input: unknown, given: MethodCallOptions): Promise<unknown> => {
      checkCallOptions(given);
      const options = withMetadata(given, method.metadata);
      const { timeoutMs = method.timeoutMs, waitForConnection: waits } = options;
      const left = hasToWait(channel, waits ?? method.waitForConnection)
        ? await waitForConnection(channel, timeoutMs, options)
        : options;
      const call = new StreamCall(method, channel, left);
      const response = call.response();
      call.start(input);
      return response;
    };
    return (input, options = NO_OPTIONS) =>
      send(input, options).catch((error: unknown) => failAtCaller(error, method.name));
  }
  return (input, options = NO_OPTIONS) => {
    try {
      checkCallOptions(options);
    } catch (error) {
      return Promise.reject(error);
    }
    return callUnary(
      method,
      channel,
      captured(method.requestType, input),
      withMetadata(options, method.metadata),
    );
  };
}

function openResponses(
  channel: Channel,
  method: CalledMethod,
  input: unknown,
  passed: MethodCallOptions,
): Responses<unknown> {
  checkCallOptions(passed);
  const options = withMetadata(passed, method.metadata);
  const begin = (left: MethodCallOptions): Responses<unknown> => {
    const call = new StreamCall(method, channel, left);
    call.start(input);
    return call.responses;
  };
  if (!hasToWait(channel, options.waitForConnection ?? method.waitForConnection)) {
    return begin(options);
  }
  const leaving = new AbortController();
  const { signal: given, timeoutMs = method.timeoutMs } = options;
  const signal = given === undefined ? leaving.signal : AbortSignal.any([given, leaving.signal]);
  const responses = waitForConnection(channel, timeoutMs, { ...options, signal })
    .then(begin)
    .catch((error: unknown) => failedResponses(error, method));
  return new LateResponses(responses, () => leaving.abort());
}

/** A call that could not start reports its error when its responses are read. */
function failedResponses(error: unknown, { name }: CalledMethod): MessageQueue<unknown> {
  const responses = new MessageQueue<unknown>(ignore, ignore, name);
  responses.fail(error);
  return responses;
}

/** The responses of a call that waits for a connection. */
class LateResponses implements Responses<unknown> {
  readonly #responses: Promise<Responses<unknown>>;
  readonly #abort: () => void;

  /** `responses` never rejects. A failure to start is reported when the responses are read. */
  constructor(responses: Promise<Responses<unknown>>, abort: () => void) {
    this.#responses = responses;
    this.#abort = abort;
  }

  async next(): Promise<IteratorResult<unknown, undefined>> {
    return (await this.#responses).next();
  }

  async return(): Promise<IteratorResult<unknown, undefined>> {
    this.#abort();
    await (await this.#responses).return?.();
    return { value: undefined, done: true };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }
}

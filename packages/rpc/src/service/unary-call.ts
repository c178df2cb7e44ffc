import { CallSignals, connectionOf, POOLED, type Channel } from "./channel.ts";
import { deadlineOf, mayMove, timeUntil, triesOf } from "./failover.ts";
import {
  hasToWait,
  mayAwaitSuccessor,
  waitForConnection,
  waitForSuccessor,
} from "./wait-for-connection.ts";
import { TypedMessage, decodeTyped, encodeTyped } from "./typed-message.ts";
import type { MessageCodec } from "@dt/codec";
import type { CallCompletion } from "../outgoing/call-completion.ts";
import { failAtCaller, ofMethod, type RpcError, withMethod } from "../errors.ts";
import type { MethodCallOptions } from "../outgoing/call-options.ts";
import type { Metadata } from "../wire/metadata.ts";
import { sending, type MethodIdentity } from "../outgoing/call-parent.ts";
import type { Connection } from "../api.ts";

/** The description of a method for callers, with its types erased. */
export interface CalledMethod {
  /** For example "examples.chat.Chat/Join". Null for a call by command number. */
  readonly name: string | null;
  readonly command: number;
  readonly identity?: MethodIdentity | undefined;
  readonly groupId: number;
  readonly timeoutMs: number;
  readonly waitForConnection: boolean;
  readonly metadata?: Metadata | undefined;
  readonly requestType: MessageCodec<unknown>;
  readonly requestStream: boolean;
  readonly responseType: MessageCodec<unknown>;
  readonly responseStream: boolean;
}

/** Calls a unary method on at most `tries` servers of the channel. Rejects with an RpcError. */
export function callUnary(
  method: CalledMethod,
  channel: Channel,
  request: unknown,
  options: MethodCallOptions,
  tries?: number,
): Promise<unknown> {
  const timeoutMs = options.timeoutMs ?? method.timeoutMs;
  const waits = options.waitForConnection ?? method.waitForConnection;
  if (hasToWait(channel, waits)) {
    return waitForConnection(channel, timeoutMs, options).then(
      (left) => callUnary(method, channel, request, left, tries),
      (error: unknown) => failAtCaller(error, method.name),
    );
  }
  return new Promise((resolve, reject) => {
    let connection: Connection;
    const triesLeft = (tries ?? triesOf(channel)) - 1;
    const deadlineMs = triesLeft > 0 || waits ? deadlineOf(timeoutMs) : 0;
    let call = 0;
    const hasSignals = options.signal !== undefined || options.parent !== undefined;
    const signals = hasSignals
      ? new CallSignals(options, (reason) => connection.cancel(call, reason))
      : null;
    try {
      connection = connectionOf(channel);
      signals?.check();
    } catch (error) {
      throw ofMethod(error, method.name);
    }
    const health = POOLED.get(connection);
    const completion: CallCompletion = {
      commandName: method.name,
      onReply(body, start, end) {
        health?.onReply();
        const response = decodeTyped(method.responseType, body, start, end);
        signals?.forget();
        resolve(response);
      },
      onFail(error: RpcError) {
        signals?.forget();
        health?.onFail(error);
        const retry = (): Promise<unknown> => {
          const left = { ...options, timeoutMs: timeUntil(deadlineMs) };
          return callUnary(method, channel, request, left, triesLeft);
        };
        if (triesLeft > 0 && mayMove(error, deadlineMs)) {
          resolve(retry());
        } else if (
          waits &&
          mayAwaitSuccessor(channel, connection, error, triesLeft) &&
          mayMove(error, deadlineMs)
        ) {
          const fail = (failure: unknown): Promise<never> => failAtCaller(failure, method.name);
          resolve(
            waitForSuccessor(channel, withMethod(error, method.name), deadlineMs, options).then(
              retry,
              fail,
            ),
          );
        } else if (method.name === null) {
          reject(error);
        } else {
          resolve(failAtCaller(withMethod(error, method.name), method.name));
        }
      },
    };
    signals?.listen();
    call = connection.start(
      method.command,
      method.groupId,
      timeoutMs,
      encodeTyped,
      new TypedMessage(method.requestType, request),
      completion,
      sending(options.metadata, options.parent, method.identity),
    );
  });
}

import { checkCallOptions } from "../outgoing/call-options.ts";
import { argumentError } from "../outgoing/call-arguments.ts";
import { RAW } from "./typed-message.ts";
import { callUnary } from "./unary-call.ts";
import type { RequestOptions } from "../api.ts";
import type { Channel } from "./channel.ts";

const encoder = new TextEncoder();

/** Sends bytes, or the UTF-8 of a text, and resolves with those of the reply: a copy. Rejects with an RpcError. */
export async function requestBytes(
  channel: Channel,
  command: number,
  body: Uint8Array | string,
  options: RequestOptions,
): Promise<Buffer> {
  const bytes = typeof body === "string" ? encoder.encode(body) : body;
  if (!(bytes instanceof Uint8Array)) {
    throw argumentError("body", body, "Uint8Array or string", "command, body, options");
  }
  checkCallOptions(options, ["groupId"]);
  const method = {
    name: null,
    command,
    groupId: options.groupId ?? 0,
    timeoutMs: 0,
    waitForConnection: false,
    requestType: RAW,
    requestStream: false,
    responseType: RAW,
    responseStream: false,
  };
  return (await callUnary(method, channel, bytes, options)) as Buffer;
}

import type { KafkaHost } from "../kafka-host.ts";
import type { LoginStep } from "./kafka-login.ts";
import type { Caller } from "./handler.ts";

/** After a version 0 handshake, the SASL messages have no request headers. */
export function saslHandshake(
  _host: KafkaHost,
  { mechanism }: { readonly mechanism: string },
  { login, version }: Caller,
): object {
  return login.begin(mechanism, version === 0);
}

export function saslAuthenticate(
  _host: KafkaHost,
  { authBytes }: { readonly authBytes: Buffer },
  { login }: Caller,
): Promise<LoginStep> {
  return login.step(authBytes);
}

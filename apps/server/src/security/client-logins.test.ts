import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { expect, it } from "vitest";
import { isPrivate } from "./client-logins.ts";

it.each([
  ["127.0.0.1", true],
  ["127.8.0.1", true],
  ["::1", true],
  ["::ffff:127.0.0.1", true],
  ["192.0.2.1", false],
  ["::ffff:192.0.2.1", false],
  ["2001:db8::127", false],
  ["127.example", false],
  [undefined, false],
])("without TLS, a password from %s is accepted: %s", (remoteAddress, isTaken) => {
  expect(isPrivate({ remoteAddress } as Socket)).toBe(isTaken);
});

it("over TLS, a password is accepted from any address", () => {
  const remoteAddress = { value: "192.0.2.1" };
  expect(isPrivate(Object.create(TLSSocket.prototype, { remoteAddress }) as Socket)).toBe(true);
});

import { expect, it } from "vitest";
import { HostGuard } from "./host-guard.ts";
import { HttpError } from "./http-error.ts";

const guard = new HostGuard(["Node-1", "dt.example.com"], (name) => name === "certified.example");

function decision(host: string | undefined, origin?: string): string {
  try {
    guard.check({ headers: { host, origin } });
    return "passes";
  } catch (error) {
    return error instanceof HttpError ? error.code : String(error);
  }
}

it.each([
  ["127.0.0.1:9101", "passes"],
  ["[::1]:9101", "passes"],
  ["localhost", "passes"],
  ["app.localhost:9101", "passes"],
  ["NODE-1:9101", "passes"],
  ["dt.example.com.", "passes"],
  ["certified.example:443", "passes"],
  [undefined, "passes"],
  ["evil.example", "DT_HTTP_HOST"],
  ["localhost.evil.example", "DT_HTTP_HOST"],
  ["127.0.0.1.evil.example:9101", "DT_HTTP_HOST"],
  ["dt.example.com.evil.example", "DT_HTTP_HOST"],
  ["evil.example@127.0.0.1", "DT_HTTP_HOST"],
  [":9101", "DT_HTTP_HOST"],
  ["", "DT_HTTP_HOST"],
])("a request for the host %s: %s", (host, code) => {
  expect(decision(host)).toBe(code);
});

it.each([
  ["127.0.0.1:9101", "http://127.0.0.1:9101", "passes"],
  ["dt.example.com", "https://dt.example.com", "passes"],
  ["dt.example.com:443", "https://DT.example.com", "passes"],
  ["127.0.0.1:9101", "http://127.0.0.1:3000", "DT_HTTP_ORIGIN"],
  ["127.0.0.1:9101", "http://127.0.0.1", "DT_HTTP_ORIGIN"],
  ["127.0.0.1:9101", "http://localhost:9101", "DT_HTTP_ORIGIN"],
  ["127.0.0.1:9101", "https://evil.example", "DT_HTTP_ORIGIN"],
  ["127.0.0.1:9101", "https://evil.example/127.0.0.1:9101", "DT_HTTP_ORIGIN"],
  ["127.0.0.1:9101", "null", "DT_HTTP_ORIGIN"],
  ["127.0.0.1:9101", "", "DT_HTTP_ORIGIN"],
  [undefined, "https://evil.example", "DT_HTTP_ORIGIN"],
])("a request to %s from a page of %s: %s", (host, origin, code) => {
  expect(decision(host, origin)).toBe(code);
});

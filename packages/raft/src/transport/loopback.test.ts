import { expect, it } from "vitest";
import { isLoopback } from "./loopback.ts";

it.each([
  "127.0.0.1",
  "127.8.9.10",
  "::1",
  "0:0:0:0:0:0:0:1",
  "::1%lo",
  "::ffff:127.0.0.1",
  "::FFFF:7f00:1",
  "localhost",
  "LOCALHOST.",
])("counts %s as a loopback address", (host) => {
  expect(isLoopback(host)).toBe(true);
});

it.each([
  "",
  "0.0.0.0",
  "::",
  "::ffff:0.0.0.0",
  "::ffff:192.0.2.1",
  "::11",
  "fe80::1%eth0",
  "192.0.2.127",
  "127.example.com",
  "localhost.example.com",
])("does not count %j as a loopback address", (host) => {
  expect(isLoopback(host)).toBe(false);
});

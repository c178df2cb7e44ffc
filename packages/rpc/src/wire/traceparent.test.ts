import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  isSampled,
  parseTraceparent,
  readTraceparent,
  spanIdOf,
  traceIdOf,
} from "./traceparent.ts";

const EXAMPLE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

function read(text: string): string | null {
  const bytes = Buffer.from(`xx${text}yy`, "latin1");
  return readTraceparent(bytes, 2, 2 + text.length);
}

describe("a traceparent", () => {
  test("is parsed from the standard's example", () => {
    expect(read(EXAMPLE)).toBe(EXAMPLE);
    expect(parseTraceparent(EXAMPLE)).toBe(EXAMPLE);
    expect(traceIdOf(EXAMPLE)).toBe("4bf92f3577b34da6a3ce929d0e0e4736");
    expect(spanIdOf(EXAMPLE)).toBe("00f067aa0ba902b7");
    expect(isSampled(EXAMPLE)).toBe(true);
    expect(isSampled(EXAMPLE.replace(/01$/, "fe"))).toBe(false);
  });

  test.each([
    ["empty", ""],
    ["short", EXAMPLE.slice(0, 54)],
    ["too long for version 00", `${EXAMPLE}-aa`],
    ["of the forbidden version ff", EXAMPLE.replace(/^00/, "ff")],
    ["of a non-numeric version", EXAMPLE.replace(/^00/, "0g")],
    ["in upper case", EXAMPLE.toUpperCase()],
    ["without a trace id", EXAMPLE.replace("4bf92f3577b34da6a3ce929d0e0e4736", "0".repeat(32))],
    ["without a span id", EXAMPLE.replace("00f067aa0ba902b7", "0".repeat(16))],
    ["written with other separators", EXAMPLE.replaceAll("-", "_")],
    ["written with non-numeric flags", EXAMPLE.replace(/01$/, "0x")],
    ["of a later version with no separator after the flags", `${EXAMPLE.replace(/^00/, "01")}xx`],
  ])("is invalid if it is %s", (_what, text) => {
    expect(read(text)).toBeNull();
  });

  test("of a later version is truncated to the fields of version 00", () => {
    expect(read(EXAMPLE.replace(/^00/, "cc"))).toBe(EXAMPLE);
    expect(read(`${EXAMPLE.replace(/^00/, "cc")}-what-the-future-will-be-like`)).toBe(EXAMPLE);
  });

  test.each([
    ["03", "01"],
    ["ff", "01"],
    ["02", "00"],
    ["00", "00"],
  ])("with the flags %s is propagated with %s", (flags, expected) => {
    expect(read(EXAMPLE.replace(/01$/, flags))).toBe(EXAMPLE.replace(/01$/, expected));
  });

  test("is null or valid for random bytes, and parsing never throws", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
        const text = readTraceparent(bytes, 0, bytes.length);
        return text === null || parseTraceparent(text) === text;
      }),
    );
  });
});

import { expect, it } from "vitest";
import { formatBytes, formatTime, parseBytes, parseTime } from "./amount.ts";

it("parses and formats durations and sizes with units", () => {
  for (const text of ["90s", "12h", "7d", "1500ms", "none"]) {
    expect(formatTime(parseTime(text))).toBe(text);
  }
  for (const text of ["1000001", "64MiB", "10GiB", "none"]) {
    expect(formatBytes(parseBytes(text))).toBe(text);
  }
  expect([parseTime("60s"), parseBytes("1024KiB")]).toEqual([60_000, 1 << 20]);
  expect(formatTime(60_000)).toBe("1m");
  for (const text of ["", "7", "0s", "7 d", "-1s", "1.5h", "7toString", "9007199254740993ms"]) {
    expect(() => parseTime(text)).toThrow("Expected a duration");
  }
  expect(() => parseBytes("1MB")).toThrow("Expected a size");
});

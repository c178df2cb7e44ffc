import { expect, it } from "vitest";
import { formatBytes, formatTime, parseBytes, parseTime, parseTimeout } from "./amount.ts";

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

it("parses a timeout as a duration, or as milliseconds in any notation", () => {
  for (const text of ["5s", "5000ms", "5000", "5e3", "5000.0", "0x1388", " +5000"]) {
    expect(parseTimeout(text)).toBe(5000);
  }
  for (const text of ["", "0", "0s", "-1", "1.5", "5x", "none", "Infinity"]) {
    expect(() => parseTimeout(text)).toThrow("Expected a");
  }
});

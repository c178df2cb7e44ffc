import { InvalidArgumentError } from "commander";
import { expect, it } from "vitest";
import { parseFrom } from "./consume.ts";

it("accepts a start time only in ISO 8601 format", () => {
  const timestampMs = Date.UTC(2030, 0, 31, 12);
  expect(parseFrom("2030-01-31T12:00Z")).toEqual({ timestampMs });
  expect(parseFrom("2030-01-31 13:00:00.000+01:00")).toEqual({ timestampMs });
  expect(parseFrom("2030-01-31")).toEqual({ timestampMs: Date.UTC(2030, 0, 31) });
  for (const text of [
    "latest-10",
    "earliest 1",
    "-10",
    "1 May",
    "2030-02-31",
    "2030-01-31T25:00Z",
  ]) {
    expect(() => parseFrom(text)).toThrow(InvalidArgumentError);
  }
});

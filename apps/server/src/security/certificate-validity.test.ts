import { expect, it } from "vitest";
import { endingSoon, invalidity } from "./certificate-validity.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

it.each([
  ["a year", 365 * DAY_MS, 21 * DAY_MS],
  ["90 days", 90 * DAY_MS, 21 * DAY_MS],
  ["a day", DAY_MS, 6 * HOUR_MS],
])("a certificate valid for %s is reported before it expires", (_name, lifeMs, noticeMs) => {
  const validity = {
    path: "tls.certFile",
    file: "f",
    subject: "s",
    fromMs: 0,
    toMs: lifeMs,
  } as const;
  expect(endingSoon([validity], lifeMs - noticeMs - 1)).toEqual([]);
  expect(endingSoon([validity], lifeMs - noticeMs + 1)).toEqual([validity]);
  expect(invalidity(validity, lifeMs)).toBeNull();
  expect(invalidity(validity, lifeMs + 1)).toMatch(/^expired at 197/u);
  expect(invalidity(validity, -1)).toBe("is not valid before 1970-01-01T00:00:00.000Z");
});

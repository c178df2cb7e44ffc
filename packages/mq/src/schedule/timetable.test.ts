import { expect, it } from "vitest";
import { Timetable } from "./timetable.ts";

it.each([
  ["0 2,14 * * *", "Europe/Berlin", "2037-10-24T22:00Z", "25T00:00 25T13:00 26T01:00"],
  ["30 1,13 * * *", "America/New_York", "2037-11-01T03:00Z", "01T05:30 01T18:30 02T06:30"],
  ["30 2,14 * * *", "Europe/Berlin", "2037-03-28T22:00Z", "29T01:00 29T12:30 30T00:30"],
  ["0 * * * *", "Europe/Berlin", "2037-10-24T23:00Z", "25T00:00 25T01:00 25T02:00"],
  ["@daily", "Asia/Kolkata", "2037-01-01T00:00Z", "01T18:30 02T18:30 03T18:30"],
  ["@every 5400s", "UTC", "2037-01-01T00:00Z", "01T01:30 01T03:00 01T04:30"],
])(
  "%s in %s has the same occurrences from any time before them",
  async (cron, zone, from, times) => {
    const { next } = await Timetable.parse(cron, zone);
    const found = new Set<string>();
    for (let ms = Date.parse(from); found.size < 3; ms += 600_000) {
      found.add(new Date(next(ms)).toISOString().slice(8, 16));
    }
    expect([...found].join(" ")).toBe(times);
  },
);

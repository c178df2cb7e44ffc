import { pino } from "pino";
import { expect, it } from "vitest";
import { logRecoveredDamage, logRecovery } from "./recovery-log.ts";

it("logs the progress of a long recovery every two seconds, and nothing for a short one", () => {
  const lines: string[] = [];
  let nowMs = 0;
  const log = logRecovery(
    pino({}, { write: (line: string) => void lines.push(line) }),
    7,
    () => nowMs,
  );
  for (let doneSegments = 1; doneSegments <= 10; doneSegments++) {
    nowMs += 700;
    log({ doneSegments, segments: 10, scannedSegments: doneSegments, nextIndex: doneSegments * 9 });
  }
  const said = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
  expect(said.map((line) => [line["doneSegments"], line["elapsedMs"]])).toEqual([
    [3, 2100],
    [6, 4200],
    [9, 6300],
  ]);
  expect(said[0]).toMatchObject({ groupId: 7, segments: 10, msg: "recovering the log" });
});

it("warns of corrupt groups and unreadable files, and logs nothing after a clean recovery", () => {
  const lines: unknown[] = [];
  const logger = pino({}, { write: (line: string) => void lines.push(JSON.parse(line)) });
  const damage = { damagedGroups: [4], brokenFiles: ["/data/journal-0.1.broken"] };
  logRecoveredDamage(logger, null);
  logRecoveredDamage(logger, { copied: 9, damagedGroups: [], brokenFiles: [] });
  logRecoveredDamage(logger, { copied: 9, ...damage });
  expect(lines).toMatchObject([{ level: 40, ...damage }]);
});

import { expect, it } from "vitest";
import { JobNotes } from "./job-notes.ts";
import { decodePartition, encodePartition } from "./partition-snapshot.ts";
import { PartitionState } from "./partition-state.ts";
import { decodeWorkChange } from "./work-change.ts";

/** A log entry of feature level 3, and the snapshot after it. Later versions must read both. */
const ENTRY = Buffer.from(
  [
    "AXEAAGQDAAAAAQGaCAIB3AsAAwAAAAEAAADoB7kBeyJjb25jdXJyZW5jeSI6bnVsbCwicmF0ZSI6eyJtYXgiOjUsInBl",
    "ck1zIjoxMDB9LCJrZXlDb25jdXJyZW5jeSI6bnVsbCwicmVzdWx0UmV0ZW50aW9uTXMiOjM2MDAwMDAsImlzUGF1c2Vk",
    "IjpmYWxzZSwiaXNJbmRleGVkIjp0cnVlLCJkZWFkTGV0dGVyVG9waWMiOm51bGwsInBhcnRpdGlvbiI6MCwicGFydGl0",
    "aW9ucyI6MX3oBwMDAIAAAAACAAAAAQQAAAAIBAIA6AcLeyJ2YWx1ZSI6MX0AAugHCG5vIHBhcGVyAQLoBwE3AwPoBwEy",
    "AAMA",
  ].join(""),
  "base64",
);
const SNAPSHOT = Buffer.from(
  [
    "AQBkAAEAAYCABAAAAQFxAABkAgEBmggCAdwLAAEDAAAAAQAAAAC5AXsiY29uY3VycmVuY3kiOm51bGwsInJhdGUiOnsi",
    "bWF4Ijo1LCJwZXJNcyI6MTAwfSwia2V5Q29uY3VycmVuY3kiOm51bGwsInJlc3VsdFJldGVudGlvbk1zIjozNjAwMDAw",
    "LCJpc1BhdXNlZCI6ZmFsc2UsImlzSW5kZXhlZCI6dHJ1ZSwiZGVhZExldHRlclRvcGljIjpudWxsLCJwYXJ0aXRpb24i",
    "OjAsInBhcnRpdGlvbnMiOjF96AcDAwCAAAAAAgAAAAEEAAAACAQAAugHCG5vIHBhcGVyAQLoBwE3AgDoBwt7InZhbHVl",
    "IjoxfQMD6AcBMgQAAAAAAwA=",
  ].join(""),
  "base64",
);

it("reads the entry and the snapshot of a queue at feature level 3", () => {
  const [applied, restored] = [new PartitionState(), new PartitionState()];
  applied.nextOffset = 100;
  applied.queues.change(decodeWorkChange(ENTRY, 0, ENTRY.length), 0);
  decodePartition(SNAPSHOT, restored);
  expect(encodePartition(applied)).toEqual(encodePartition(restored));
  const { open, leased, control } = restored.queues.all.get("q")!;
  expect([leased, open.get(1)]).toMatchObject([
    1,
    { dueMs: 1050, postponed: 1, isPostponed: true },
  ]);
  expect(control).toMatchObject({
    settings: { isIndexed: true, rate: { max: 5, perMs: 100 } },
    window: { startMs: 1000, count: 3 },
  });
  const texts = Object.values(control!.notes)
    .slice(0, 4)
    .map(({ all }) => [...all.values()][0]?.text);
  expect(texts).toEqual(["no paper", "7", '{"value":1}', "2"]);
  expect(control!.waiting.slice(0, 10)).toEqual([31, 32, 99]);
  restored.queues.trim(32);
  expect(control!.waiting).toMatchObject({ size: 2, first: 32 });
  expect(control!.notes.error.all.size).toBe(0);
});

it("reads the entry of a queue at feature level 4, and keeps its notes in a snapshot", () => {
  const entry = Buffer.from(
    [
      "AXEAAAMDAAAAAQHMCAIA6AcAAwAAAQAAAADoB78BeyJjb25jdXJyZW5jeSI6bnVsbCwicmF0ZSI6bnVsbCwia2V5Q29u",
      "Y3VycmVuY3kiOm51bGwsInJlc3VsdFJldGVudGlvbk1zIjozNjAwMDAwLCJpc1BhdXNlZCI6ZmFsc2UsImlzSW5kZXhl",
      "ZCI6ZmFsc2UsImRlYWRMZXR0ZXJUb3BpYyI6bnVsbCwicGFydGl0aW9uIjowLCJwYXJ0aXRpb25zIjoxLCJrZWVwRmlu",
      "aXNoZWRNcyI6NTAwMH0AAAADBgDoBxdbImZhaWxlZCIsMSwibm8gcGFwZXIiXQUB6AcABALoBwEwAAAA",
    ].join(""),
    "base64",
  );
  const [applied, restored] = [new PartitionState(), new PartitionState()];
  applied.nextOffset = 3;
  applied.queues.change(decodeWorkChange(entry, 0, entry.length), 0);
  decodePartition(encodePartition(applied), restored);
  const { finished, cancel, next } = restored.queues.all.get("q")!.control!.notes;
  expect([...finished.all, ...cancel.all, ...next.all]).toEqual([
    [0, { timeMs: 1000, text: '["failed",1,"no paper"]' }],
    [1, { timeMs: 1000, text: "" }],
    [2, { timeMs: 1000, text: "0" }],
  ]);
});

it("records up to which offset it has evicted notes", () => {
  const notes = new JobNotes(200);
  [5, 3, 9, 11].forEach((offset) => notes.set(offset, { timeMs: offset, text: "" }));
  notes.evict(0);
  expect([notes.floor, ...notes.all.keys()]).toEqual([6, 3, 9, 11]);
  notes.evict(10);
  expect([notes.floor, ...notes.all.keys()]).toEqual([10, 11]);
});

import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { BatchBuilder } from "../../entry/batch-builder.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { encodeLevel } from "../../entry/level-payload.ts";
import { EntryType } from "../../entry/record.ts";
import { EntryCursor } from "./entry-cursor.ts";
import { KindCheck } from "./kind-check.ts";
import type { StateMachine } from "../state-machine.ts";

/** Accepts bizType 1 at every feature level and bizType 2 from level 1. */
const machine: StateMachine<number> = {
  applyBatch: () => {},
  accepts: (bizType, level) => bizType === 1 || (bizType === 2 && level >= 1),
};

type Entry = readonly [type: number, bizType: number, payload?: Buffer];

const toLevel = (level: number): Entry => [
  EntryType.level,
  0,
  encodeLevel({ level, version: "7.8.9" }),
];

function batchOf(entries: readonly Entry[]): EntryBatch {
  const builder = new BatchBuilder(1 << 16);
  for (const [type, bizType, payload = Buffer.alloc(4)] of entries) {
    builder.add(type as EntryType, bizType, payload, 0, payload.length);
  }
  return builder.seal(1, 1, 1000, 0)[0] as EntryBatch;
}

/** The index, bizType and feature level of each entry that the state machine sees. */
function walk(...entries: readonly Entry[]): number[][] {
  const cursor = new EntryCursor(null, new KindCheck(3, machine));
  cursor.reset(batchOf(entries));
  const seen: number[][] = [];
  while (cursor.next()) {
    seen.push([cursor.index, cursor.bizType, cursor.level]);
  }
  return seen;
}

test("a log without feature levels is applied as before, for any bizType", () => {
  const entries: Entry[] = [
    [EntryType.noop, 0],
    ...[1, 2, 77].map((bizType): Entry => [1, bizType]),
  ];
  expect(walk(...entries)).toEqual([
    [2, 1, 0],
    [3, 2, 0],
    [4, 77, 0],
  ]);
});

test("entries after a feature level entry carry that level", () => {
  expect(walk([1, 1], toLevel(1), [1, 1], [1, 2])).toEqual([
    [1, 1, 0],
    [3, 1, 1],
    [4, 2, 1],
  ]);
});

test("a replica stops before an entry of a newer version and reports that version", () => {
  const cases: [Entry[], object][] = [
    [[toLevel(1), [1, 77]], { code: "DT_RAFT_ENTRY_UNKNOWN", index: 2, kind: "bizType 77" }],
    [[toLevel(1), [9, 0]], { code: "DT_RAFT_ENTRY_UNKNOWN", index: 2, kind: "record type 9" }],
    [[toLevel(4000)], { code: "DT_RAFT_LEVEL", level: 4000 }],
  ];
  for (const [entries, fault] of cases) {
    assert.throws(
      () => walk(...entries),
      (error: Error & { fault: object }) => {
        expect(error.fault).toMatchObject({ ...fault, groupId: 3, version: "7.8.9" });
        expect(error.message).toContain("install version 7.8.9 or later");
        return true;
      },
    );
  }
  expect(() => walk([1, 1], [9, 0])).toThrow("record type 9");
});

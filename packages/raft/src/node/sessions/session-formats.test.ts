// The hexadecimal data is golden: stored logs and snapshots have these bytes.
import { expect, test } from "vitest";
import { SessionEntryKind, writeSessionPrefix } from "../../entry/session-prefix.ts";
import { SessionStage } from "./session-stage.ts";
import { SessionTable } from "./session-table.ts";

const CODEC = { encodeResult: (text: string) => Buffer.from(text), decodeResult: String };
const bytesOf = (hex: string): Buffer => Buffer.from(hex.replaceAll(/\s/gu, ""), "hex");
const idOf = (sequence: number) => ({ session: 1, secret: 0xaan, sequence, answered: 1 });

const OPENING = "0201 00000000000000aa 00000000000000bb";
const CALL_1 = "0202 0000000000000001 00000000000000aa 0000000000000001 0000000000000001 61";
const MARK_2 = "0203 0000000000000001 00000000000000aa 0000000000000002 0000000000000001";
const CALL_2 = "0202 0000000000000001 00000000000000aa 0000000000000002 0000000000000001 61";
const MARKED_CALL_2 = "0204 0000000000000001 00000000000000aa 0000000000000002 0000000000000001 61";

const SESSION =
  "00000001 0000000000000001 00000000000000aa 00000000000000bb 0000000000000000 0000000000000001";
const TABLE_AT_6 = `02 0000000000000000 ${SESSION} 00000001 0000000000000001 00000001 72`;
const TABLE_AT_7 = `04 0000000000000000 0000000000000000 ${SESSION} 00000002
  0000000000000001 01 e8b7be43 00000001 72
  0000000000000002 02 00000000`;

/** Returns whether each entry is applied. */
function replay(table: SessionTable, level: number, ...entries: string[]): boolean[] {
  const stage = new SessionStage(table, CODEC, 1);
  return entries.map(bytesOf).map((entry, at) => {
    const isApplied = stage.admits(entry, 0, entry.length, at + 1, 0, 0, level);
    if (isApplied) {
      stage.keep("r");
    }
    return isApplied;
  });
}

test("before level 7, a table has no checksums", () => {
  const table = new SessionTable();
  replay(table, 6, OPENING, CALL_1);
  expect(table.encode()).toEqual(bytesOf(TABLE_AT_6));
});

test("a table stores checksums and marks", () => {
  const table = new SessionTable();
  expect(replay(table, 7, OPENING, CALL_1, MARK_2)).toEqual([false, true, false]);
  expect(table.encode()).toEqual(bytesOf(TABLE_AT_7));
  expect(SessionTable.decode(bytesOf(TABLE_AT_7)).encode()).toEqual(bytesOf(TABLE_AT_7));
});

test("a restored mark admits only the entry of its own attempt, and only once", () => {
  const table = SessionTable.decode(bytesOf(TABLE_AT_7));
  const applied = replay(table, 7, CALL_2, MARKED_CALL_2, MARK_2, MARKED_CALL_2);
  expect(applied).toEqual([false, true, false, false]);
  expect([table.isMarked(idOf(2)), String(table.resultOf(idOf(2)))]).toEqual([false, "r"]);
});

test("a mark is written as it is read", () => {
  const mark = Buffer.alloc(34);
  writeSessionPrefix(mark, 0, idOf(2), SessionEntryKind.mark);
  expect(mark).toEqual(bytesOf(MARK_2));
});

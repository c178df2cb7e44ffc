import { expect, test } from "vitest";
import { BatchBuilder } from "../../entry/batch-builder.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { EntryType } from "../../entry/record.ts";
import { EntryCursor } from "./entry-cursor.ts";
import { SessionClock } from "../sessions/session-clock.ts";

test("lookAhead stops at another bizType, an internal entry, the end of the batch or its capacity", () => {
  const builder = new BatchBuilder(4096);
  for (const text of ["a1", "a22", "a333", "a4444", "b1", "b2", "", "b3"]) {
    const type = text === "" ? EntryType.noop : EntryType.normal;
    builder.add(type, text.startsWith("a") ? 1 : 2, Buffer.from(text), 0, text.length);
  }
  const cursor = new EntryCursor();
  cursor.reset(builder.seal(1, 1, 0, 0)[0] as EntryBatch);
  const bounds = new Int32Array(6);
  const seen: string[] = [];
  while (cursor.next()) {
    const texts = Array.from({ length: cursor.lookAhead(bounds) }, (_, i) =>
      cursor.buf.toString("latin1", bounds[2 * i], bounds[2 * i + 1]),
    );
    seen.push(texts.join());
  }
  expect(seen).toEqual([
    "a1,a22,a333",
    "a22,a333,a4444",
    "a333,a4444",
    "a4444",
    "b1,b2",
    "b2",
    "b3",
  ]);
});

test("in a buffer range, finds only those entries and advances the session clock by their timestamps", () => {
  const builder = new BatchBuilder(1 << 20);
  const parts = [1000, 1400, 9000, 9100, 9200].map((timestampMs, i) => {
    builder.add(EntryType.normal, 1, Buffer.from([i]), 0, 1);
    return builder.seal(i + 1, 1, timestampMs, 0)[0]?.bytes ?? Buffer.alloc(0);
  });
  const buf = Buffer.concat(parts);
  const bytes = buf.length / parts.length;
  const clock = new SessionClock(500);
  clock.countSteps(1000);
  const cursor = new EntryCursor({ admits: () => false, clock });
  cursor.startAt(1);
  cursor.resetTo(buf, bytes, 4 * bytes, { firstIndex: 2, lastIndex: 4, term: 1, chain: 0 });
  const seen: number[][] = [];
  while (cursor.next()) {
    const ahead = cursor.lookAhead(new Int32Array(16));
    seen.push([cursor.index, buf.readUInt8(cursor.start), ahead, clock.logMs]);
  }
  expect(seen).toEqual([
    [2, 1, 3, 400],
    [3, 2, 2, 900],
    [4, 3, 1, 1000],
  ]);
});

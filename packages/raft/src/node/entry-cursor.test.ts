import { expect, test } from "vitest";
import { BatchBuilder } from "../entry/batch-builder.ts";
import type { EntryBatch } from "../entry/entry-batch.ts";
import { EntryType } from "../entry/record.ts";
import { EntryCursor } from "./entry-cursor.ts";

test("a look ahead ends at another kind, at an entry of the group, at the end, and where its room does", () => {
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

import assert from "node:assert/strict";
import { test } from "vitest";
import { BatchBuilder } from "../../entry/batch-builder.ts";
import { ConfigKind } from "../../entry/config-payload.ts";
import { scanRecords, type EntryBatch } from "../../entry/entry-batch.ts";
import { EntryType, RECORD_HEADER_BYTES, recordLength, recordType } from "../../entry/record.ts";
import { renewEntries } from "./renew-entries.ts";

function batchOf(...entries: readonly [type: EntryType, bizType: number, text: string][]) {
  const builder = new BatchBuilder(1 << 20);
  for (const [type, bizType, text] of entries) {
    builder.add(type, bizType, Buffer.from(text), 0, text.length);
  }
  return builder.seal(1, 3, 1234, 0)[0] as EntryBatch;
}

test("renewed entries keep the application data and get the new group's members", () => {
  const before = batchOf(
    [EntryType.noop, 0, ""],
    [EntryType.normal, 7, "one"],
    [EntryType.config, ConfigKind.commit, "old members"],
    [EntryType.normal, 8, "two, which is longer"],
  );
  const after = renewEntries(before, 0, Buffer.from("new members"));
  const { batches, fault } = scanRecords(after.bytes, 0, after.bytes.length, 0, 3, 0);
  assert.equal(fault, null);
  assert.deepEqual(
    batches.map(({ firstIndex, lastIndex, term, chain }) => [firstIndex, lastIndex, term, chain]),
    [[1, 4, 3, after.chain]],
  );
  const found: [number, string][] = [];
  for (let at = 0; at < after.bytes.length; at += (recordLength(after.bytes, at) + 7) & ~7) {
    const end = at + recordLength(after.bytes, at);
    const text = after.bytes.toString("utf8", at + RECORD_HEADER_BYTES, end);
    found.push([recordType(after.bytes, at), text]);
  }
  assert.deepEqual(found, [
    [EntryType.config, "new members"],
    [EntryType.normal, "one"],
    [EntryType.noop, ""],
    [EntryType.normal, "two, which is longer"],
  ]);
  assert.notEqual(renewEntries(before, 5).chain, renewEntries(before, 6).chain);
});

test("never replaces a state machine entry with a configuration", () => {
  const written = batchOf([EntryType.normal, 7, "one"]);
  assert.throws(() => renewEntries(written, 0, Buffer.from("members")), /entry 1/u);
});

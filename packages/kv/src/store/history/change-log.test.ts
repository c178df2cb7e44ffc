import { expect, test } from "vitest";
import { ChangeLog, slotOf } from "./change-log.ts";
import { PAGE_CHANGES } from "./change-page.ts";
import { NO_CHANGE, ValueNode } from "../node.ts";
import { NO_RECORD } from "../record-space.ts";
import { toByteKey } from "../byte-key.ts";

const NODE = new ValueNode(toByteKey("key"));

function push(log: ChangeLog, revision: number, timestampMs = 0): void {
  const slot = slotOf(log.end);
  log.push().set(slot, NODE, revision, timestampMs, NO_RECORD, 0, 0, NO_CHANGE);
}

test.for([0, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 1_800_000_000_123, Number.MAX_SAFE_INTEGER])(
  "a change keeps %i as its revision and as its time",
  (value) => {
    const log = new ChangeLog();
    push(log, value, value);
    expect([log.revisionOf(0), log.pageOf(0).timestampOf(0)]).toEqual([value, value]);
  },
);

test("changes are added and dropped at both ends across page boundaries", () => {
  const log = new ChangeLog();
  const expected: number[] = [];
  for (let round = 0, revision = 1; round < 12; round++) {
    for (let i = 0; i < 2.3 * PAGE_CHANGES; i++, revision++) {
      push(log, revision);
      expected.push(revision);
    }
    expected.splice(-PAGE_CHANGES - round).forEach(() => log.dropLast());
    expected.splice(0, round % 3 === 2 ? 3 * PAGE_CHANGES : 5).forEach(() => log.dropFirst());
    expect(expected.map((_, i) => log.revisionOf(log.begin + i))).toEqual(expected);
  }
});

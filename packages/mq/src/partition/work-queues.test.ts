import { ByteReader, ByteWriter } from "@dt/codec";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { encodeSettle, readSettle, type SettledJob } from "../command/work.ts";
import { offsetsOf, packRange } from "./delayed-range.ts";
import { readQueues, writeQueues } from "./queue-snapshot.ts";
import { SeenIds } from "./seen-ids.ts";
import { decodeWorkChange, encodeWorkChange, type WorkChange } from "./work-change.ts";
import { WorkQueues } from "./work-queues.ts";

const PLAIN: WorkChange = {
  queue: "q",
  tags: ["t"],
  version: 0,
  nextOffset: 9,
  jobs: new Map([
    [1, { tries: 2, dueMs: 100, isLeased: false, expiries: 0 }],
    [2, null],
  ]),
  ids: new Map([["i", 7]]),
};

const EXTENDED: WorkChange = {
  ...PLAIN,
  jobs: new Map([
    [1, { tries: 2, dueMs: 100, isLeased: true, expiries: 1 }],
    [2, null],
  ]),
  extension: {
    hasWorker: true,
    retries: 5,
    deadLetters: 6,
    ranges: new Map([
      [1, null],
      [2, packRange([3, 4, 8], 120)],
    ]),
    canceled: new Set([11]),
    freedIds: ["f"],
  },
};

function snapshotOf(queues: WorkQueues["all"]): string {
  const out = new ByteWriter(64);
  writeQueues(out, queues);
  return out.buf.toString("hex", 0, out.pos);
}

it.each([
  {
    level: 1,
    change: PLAIN,
    entry: "0171 010174 00 09 02010264020000 01016907",
    snapshot: "01 0171 010174 01 09 01010264 01016907",
  },
  {
    level: 2,
    change: EXTENDED,
    entry:
      "0171 010174 00 09 02010264020000 01016907 010506 03 02 0100 02037803050400020301 010b 010166",
    snapshot: "01 0171 010174 00 09 01010264 01016907 01 010506 03 01 02037803050400020301 010b 00",
  },
])("keeps the stored formats of feature level $level", ({ change, entry, snapshot }) => {
  const bytes = Buffer.from(entry.replaceAll(" ", ""), "hex");
  expect(encodeWorkChange(change)).toEqual(bytes);
  expect(decodeWorkChange(bytes, 0, bytes.length)).toEqual(change);
  const queues = new WorkQueues();
  queues.change(change, 0);
  const stored = Buffer.from(snapshot.replaceAll(" ", ""), "hex");
  expect(snapshotOf(queues.all)).toBe(stored.toString("hex"));
  expect(readQueues(new ByteReader().attach(stored, 0, stored.length))).toEqual(queues.all);
});

it("packs any ascending offsets into a range", async () => {
  const gaps = fc.array(fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 2 ** 31 - 1 })), {
    minLength: 1,
  });
  await fc.assert(
    fc.property(gaps, (all) => {
      let offset = 2 ** 40;
      const offsets = all.map((gap) => (offset += gap));
      const range = packRange(offsets, 1);
      expect(range && offsetsOf(range)).toEqual(offsets);
      expect(range).toMatchObject({ count: all.length, lastOffset: offset });
    }),
  );
});

it("forgets the oldest ids first, also when ids return or are deleted", async () => {
  const step = fc.tuple(fc.constantFrom("a", "b", "c", "d"), fc.option(fc.nat(8)));
  await fc.assert(
    fc.property(fc.array(step, { size: "medium" }), (steps) => {
      const ids = new SeenIds();
      let model: (readonly [string, number])[] = [];
      for (const [id, halfHours] of steps) {
        model = model.filter(([other]) => other !== id);
        if (halfHours === null) {
          ids.delete(id);
        } else {
          const nowMs = halfHours * 1_800_000;
          ids.add(id, nowMs);
          model.push([id, nowMs]);
          model = model.slice(model.findIndex(([, ms]) => nowMs - ms < 3_600_000));
        }
        expect([...ids.all]).toEqual(model);
      }
    }),
  );
});

it("sends the kinds of outcomes in order, as markers that earlier versions read as jobs", () => {
  const kinds = ["renewal", "renewal", undefined, "deadLetter"] as const;
  const jobs: SettledJob[] = kinds.map((kind, offset) => ({ offset, tries: 1, pauseMs: 4, kind }));
  const out = new ByteWriter(64);
  encodeSettle(out, { queue: "q", jobs });
  expect(readSettle(out.buf, 0, out.pos)).toEqual({ queue: "q", jobs });
  const marker = "ffffffffffffff0f";
  expect(out.buf.toString("hex", 0, out.pos)).toBe(
    `017107${marker}0200000105010105${marker}0100020105${marker}0300030105`,
  );
});

it("keeps the arrival time of a stalled queue's next message with few samples", () => {
  const queues = new WorkQueues();
  queues.change(PLAIN, 0);
  for (let offset = 0; offset < 10_000; offset++) {
    queues.appended(offset + 1, offset * 5000);
  }
  expect(queues.arrivals.latestMsOf(PLAIN.nextOffset)).toBe(45_000);
  expect(queues.arrivals.isFull).toBe(false);
});

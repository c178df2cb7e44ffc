import * as fc from "fast-check";
import { expect, it } from "vitest";
import { decodeKept, encodeKeep } from "../../src/command/keep.ts";
import { EntryKind, HISTORY_LEVEL } from "../../src/command/numbers.ts";
import { encodeRevision } from "../../src/command/write/put.ts";
import { encodeTxns, type Txn } from "../../src/command/txn/txn-request.ts";
import { KvStateMachine } from "../../src/state-machine.ts";
import { keyText, toByteKey } from "../../src/store/byte-key.ts";
import type { HistoryLimits } from "../../src/store/history/history-limits.ts";
import type { PinnedTree } from "../../src/store/history/tree-at.ts";
import type { TreeReader } from "../../src/store/tree-reader.ts";
import { TreeWalk } from "../../src/store/tree-walk.ts";
import { payload } from "../payload.ts";
import {
  entryOf,
  leaseEntryOf,
  leaseWriteArbitrary,
  writeArbitrary,
  type LeaseWrite,
} from "./commands.ts";
import { describeNode, describeRecord, HistoryModel, type ModelChange } from "./history-model.ts";
import { compareInTreeOrder, MapModel, type ModelNode } from "./map-model.ts";
import { applyTxn, writesTwice } from "./txn-model.ts";
import { txnArbitrary } from "./txns.ts";

const START_MS = 1_800_000_000_000;

type Step =
  | { readonly kind: "compact"; readonly back: number }
  | { readonly kind: "keep"; readonly limits: HistoryLimits }
  | { readonly kind: "restore" }
  | { readonly kind: "pin" }
  | { readonly kind: "txn"; readonly txn: Txn }
  | { readonly kind: "lease"; readonly lease: LeaseWrite }
  | {
      readonly kind: "write";
      readonly write: typeof writeArbitrary extends fc.Arbitrary<infer W> ? W : never;
    };

const stepArbitrary: fc.Arbitrary<Step> = fc.oneof(
  { weight: 20, arbitrary: writeArbitrary.map((write) => ({ kind: "write" as const, write })) },
  { weight: 10, arbitrary: txnArbitrary.map((txn) => ({ kind: "txn" as const, txn })) },
  { weight: 4, arbitrary: leaseWriteArbitrary.map((lease) => ({ kind: "lease" as const, lease })) },
  fc.record({ kind: fc.constant("compact" as const), back: fc.nat({ max: 20 }) }),
  fc.record({
    kind: fc.constant("keep" as const),
    limits: fc.record({
      revisions: fc.nat({ max: 30 }),
      ageMs: fc.nat({ max: 30 }),
      bytes: fc.constantFrom(5000, 1 << 20),
    }),
  }),
  fc.record({ kind: fc.constant("restore" as const) }),
  fc.record({ kind: fc.constant("pin" as const) }),
);

async function* chunksOf(machine: KvStateMachine): AsyncGenerator<Buffer> {
  const source = machine.takeSnapshot(HISTORY_LEVEL);
  for (let part = source.next(500); part !== null; part = source.next(500)) {
    yield Buffer.from(part);
  }
  source.close();
}

/** Returns everything that a reader can see, in tree order. */
function contentOf(reader: TreeReader): [string, ModelNode][] {
  const root = reader.find(toByteKey(""));
  const walk = new TreeWalk(reader, root as never, null, true);
  const content: [string, ModelNode][] = [];
  for (let node = walk.next(); node !== null; node = walk.next()) {
    content.push([keyText(node.key), describeNode(node)]);
  }
  return content;
}

function sorted(state: ReadonlyMap<string, ModelNode>): [string, ModelNode][] {
  return [...state].toSorted(([a], [b]) => compareInTreeOrder(a, b));
}

function checkHistory({ tree }: KvStateMachine, model: HistoryModel): void {
  const { floor, revision } = tree.history;
  expect(tree.at(floor - 2)).toBeNull();
  expect(tree.at(revision + 1)).toBeNull();
  expect(tree.history.from(floor - 1)).toBeNull();
  for (let each = floor - 1; each <= revision; each++) {
    const reader = tree.at(each) as TreeReader;
    expect(contentOf(reader)).toEqual(sorted(model.at(each)));
    for (const key of model.at(Math.min(each + 1, revision)).keys()) {
      const found = reader.find(toByteKey(key));
      const expected = model.at(each).get(key) ?? null;
      expect(found === null ? null : describeNode(found)).toEqual(expected);
    }
  }
  const cursor = tree.history.from(floor);
  for (let each = floor; each <= revision; each++) {
    const expected = model.changes(each);
    const seen = new Map<string, ModelChange>();
    for (let isLast = false; !isLast; isLast = cursor?.isLastOfRevision ?? true) {
      if (cursor === null || !tree.history.next(cursor)) {
        throw new Error(`revision ${each} is not whole`);
      }
      const { isDirectory, beforeBuf, beforeStart, beforeEnd } = cursor;
      const key = keyText(cursor.key);
      expect(cursor.isDelete).toBe(cursor.afterEnd === 0);
      seen.set(key, {
        revision: cursor.revision,
        key,
        before: describeRecord(isDirectory, beforeBuf, beforeStart, beforeEnd),
        after: describeRecord(isDirectory, cursor.afterBuf, cursor.afterStart, cursor.afterEnd),
      });
    }
    expect(seen).toEqual(expected);
  }
  expect(cursor === null || tree.history.next(cursor)).toBe(false);
}

it("a history has every state and change since its floor, across compactions and snapshots", async () => {
  await fc.assert(
    fc.property(fc.array(stepArbitrary, { maxLength: 40 }), async (steps) => {
      let machine = new KvStateMachine();
      const now = new MapModel();
      const model = new HistoryModel();
      const pins: PinnedTree[] = [];
      for (const [i, step] of steps.entries()) {
        const { tree } = machine;
        if (step.kind === "write") {
          // A batch takes a revision for each put.
          const writes =
            step.write.kind === "batchPut"
              ? step.write.puts.map((put) => ({
                  kind: "put" as const,
                  ...put,
                  value: String(put.value),
                }))
              : [step.write];
          for (const write of writes) {
            const { kind, payload: body } = entryOf(write);
            const result = machine.apply(kind, body, 0, body.length, START_MS + i, HISTORY_LEVEL);
            expect(result).toEqual(now.apply(write, START_MS + i));
            model.note(now);
          }
        } else if (step.kind === "txn") {
          const body = payload(encodeTxns, [step.txn]);
          machine.apply(EntryKind.txn, body, 0, body.length, START_MS + i, HISTORY_LEVEL);
          if (!writesTwice(step.txn)) {
            applyTxn(now, step.txn, START_MS + i);
            model.note(now);
          }
        } else if (step.kind === "lease") {
          const { kind, payload: body } = leaseEntryOf(step.lease);
          const result = machine.apply(kind, body, 0, body.length, START_MS + i, HISTORY_LEVEL);
          expect(result).toBe(now.lease(step.lease, 0));
          model.note(now);
        } else if (step.kind === "compact") {
          const floor = Math.max(0, tree.revision + 1 - step.back);
          const body = payload(encodeRevision, floor);
          const result = machine.apply(EntryKind.compact, body, 0, 8, START_MS + i, HISTORY_LEVEL);
          expect(result).toBe(tree.history.floor);
        } else if (step.kind === "keep") {
          const body = payload(encodeKeep, step.limits);
          const result = machine.apply(
            EntryKind.keep,
            body,
            0,
            body.length,
            START_MS + i,
            HISTORY_LEVEL,
          );
          const { bytes, floor, limits, revision } = tree.history;
          const kept = decodeKept(result as Buffer, 0, (result as Buffer).length);
          expect([kept, limits]).toEqual([{ oldestRevision: floor, ...limits }, step.limits]);
          expect(bytes).toBeLessThanOrEqual(limits.bytes);
          // Changes beyond both limits are dropped.
          const isOld = limits.ageMs === 0 && limits.bytes > 5000;
          expect(revision + 1 - floor).toBeLessThanOrEqual(isOld ? limits.revisions + 1 : Infinity);
        } else if (step.kind === "pin") {
          pins.push(tree.pin());
        } else {
          pins.splice(0).forEach((pin) => pin.close());
          const copy = new KvStateMachine();
          await copy.restoreSnapshot(chunksOf(machine), HISTORY_LEVEL);
          expect(copy.tree.history.floor).toBe(tree.history.floor);
          expect(copy.tree.history.bytes).toBe(tree.history.bytes);
          expect(copy.digest()).toBe(machine.digest());
          machine = copy;
        }
      }
      checkHistory(machine, model);
      for (const pin of pins) {
        expect(contentOf(pin)).toEqual(sorted(model.at(pin.revision)));
        pin.close();
      }
      checkHistory(machine, model);
    }),
    { numRuns: 300 },
  );
});

import { RUN_FACTOR } from "@dt/test-kit";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { isJob, TreeWriter } from "../../src/apply/tree-writer.ts";
import { EntryKind, TXN_WORK_LEVEL } from "../../src/command/numbers.ts";
import { encodeTxns } from "../../src/command/txn/txn-request.ts";
import { KvStateMachine } from "../../src/state-machine.ts";
import { isBelow, parentKey, ROOT_KEY, toByteKey } from "../../src/store/byte-key.ts";
import { ValueNode, type Node } from "../../src/store/node.ts";
import { readPage, SortBy } from "../../src/store/query/range-page.ts";
import { Scope, type Selection } from "../../src/store/query/selection.ts";
import type { TreeReader } from "../../src/store/tree-reader.ts";
import { TreeWalk } from "../../src/store/tree-walk.ts";
import { Tree } from "../../src/store/tree.ts";
import { Slice } from "../../src/store/work.ts";
import { payload } from "../payload.ts";
import {
  entryOf,
  keyArbitrary,
  leaseEntryOf,
  leaseWriteArbitrary,
  writeArbitrary,
} from "./commands.ts";
import { txnArbitrary } from "./txns.ts";

const RUNS = {
  numRuns: 150 * RUN_FACTOR,
};

function nodesOf(view: TreeReader): Node[] {
  const walk = new TreeWalk(view, view.find(ROOT_KEY) as never, null, true);
  const nodes: Node[] = [];
  for (let node = walk.next(); node !== null; node = walk.next()) {
    nodes.push(node);
  }
  return nodes;
}

function describeNode({ key, recordBuf, recordStart, recordEnd }: Node): string {
  return `${key} ${recordBuf.toString("hex", recordStart, recordEnd)}`;
}

const contentOf = (view: TreeReader): string => nodesOf(view).map(describeNode).join("\n");

it("an entry has the same effect in slices, and readers see only whole revisions", async () => {
  const entry = fc.oneof(
    writeArbitrary.map(entryOf),
    leaseWriteArbitrary.map(leaseEntryOf),
    fc
      .array(txnArbitrary, { minLength: 1, maxLength: 3 })
      .map((txns) => ({ kind: EntryKind.txn, payload: payload(encodeTxns, txns) })),
  );
  let pauses = 0;
  await fc.assert(
    fc.property(
      fc.array(entry, { minLength: 10, maxLength: 40 }),
      fc.nat({ max: 20 }),
      (entries, trimEvery) => {
        const whole = new KvStateMachine();
        const tree = new Tree();
        const writer = new TreeWriter(tree);
        for (const [at, { kind, payload: body }] of entries.entries()) {
          const expected = whole.apply(kind, body, 0, body.length, at, TXN_WORK_LEVEL, 1);
          tree.slice.left = 0;
          let result = writer.apply(kind, body, 0, body.length, at, TXN_WORK_LEVEL, 1);
          while (isJob(result)) {
            tree.isPaused = false;
            const step = result.next();
            if (step.done === true) {
              result = step.value;
            } else {
              tree.isPaused = true;
              expect(contentOf(tree)).toBe(contentOf(whole.tree.at(tree.revision) as TreeReader));
              if (++pauses % (trimEvery + 5) === 0) {
                tree.history.trim(0);
              }
            }
          }
          expect(result).toEqual(expected);
        }
        expect(new KvStateMachine(tree).digest()).toBe(whole.digest());
        expect(tree.bytes).toBe(whole.tree.bytes);
      },
    ),
    RUNS,
  );
  expect(pauses).toBeGreaterThan(1000);
});

function selects({ scope, key, end }: Selection, node: Node, { rules }: Tree): boolean {
  switch (scope) {
    case Scope.key:
      return node.key === key;
    case Scope.children:
      return parentKey(node.key) === key;
    case Scope.below:
      return isBelow(node.key, key);
    case Scope.prefix:
      return node.key.startsWith(key);
    case Scope.range:
      return (
        rules.compare(node.key, key) >= 0 && (end === ROOT_KEY || rules.compare(node.key, end) < 0)
      );
  }
}

it("a read in slices returns its revision in any order, despite writes between the slices", async () => {
  const key = keyArbitrary.map(toByteKey);
  const query = fc.record({
    selection: fc.oneof(
      fc.record({
        scope: fc.constantFrom(Scope.children, Scope.below, Scope.prefix, Scope.range),
        key,
        end: key,
      }),
      fc.record({
        scope: fc.constant(Scope.prefix),
        key: fc.constantFrom("", "a/", "a-", "b/a/").map(toByteKey),
        end: key,
      }),
    ),
    startAfter: fc.option(
      key.filter((each) => each !== ROOT_KEY),
      { freq: 2 },
    ),
    limit: fc.integer({ min: 1, max: 80 }),
    sortBy: fc.constantFrom(SortBy.key, SortBy.key, SortBy.version, SortBy.modRevision),
    isDescending: fc.boolean(),
  });
  const writes = fc.array(writeArbitrary.map(entryOf), { maxLength: 30 });
  await fc.assert(
    fc.property(writes, writes, query, (before, during, drawn) => {
      const machine = new KvStateMachine();
      const { tree } = machine;
      const apply = ({ kind, payload: body }: (typeof before)[number]): unknown =>
        machine.apply(kind, body, 0, body.length, 1, TXN_WORK_LEVEL);
      // More children than one leaf holds.
      for (let i = 0; i < 300; i++) {
        tree.create(toByteKey(`a/a${(i * 7) % 300}`), Buffer.alloc(1), 0, 1, 1);
      }
      before.forEach(apply);
      const { selection, sortBy, isDescending, limit } = drawn;
      const startAfter = sortBy === SortBy.key && isDescending ? drawn.startAfter : null;
      const all = nodesOf(tree).filter((node) => selects(selection, node, tree));
      const rank = (node: Node): number =>
        sortBy === SortBy.key
          ? all.indexOf(node)
          : node[sortBy === SortBy.version ? "version" : "modRevision"];
      const expected = all
        .filter((node) => startAfter === null || tree.rules.compare(node.key, startAfter) < 0)
        .toSorted((a, b) => (rank(a) - rank(b)) * (isDescending ? -1 : 1))
        .map(describeNode);

      const view = tree.pin();
      const request = { ...drawn, startAfter, isKeysOnly: false, isCounted: true };
      const job = readPage(view, request, 1000, Infinity, new Slice(0));
      const left = [...during];
      let step = job.next();
      for (; step.done !== true; step = job.next()) {
        left.splice(0, 1).forEach(apply);
        const first = tree.find(toByteKey("a/a0"));
        if (first instanceof ValueNode) {
          tree.update(first, Buffer.alloc(2), 0, 2, 1);
        }
        tree.history.trim(0);
      }
      const { nodes, hasMore, count } = step.value;
      expect(nodes.map(describeNode)).toEqual(expected.slice(0, limit));
      expect([hasMore, count]).toEqual([expected.length > limit, all.length]);
    }),
    RUNS,
  );
});

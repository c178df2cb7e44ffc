import * as fc from "fast-check";
import { expect, test } from "vitest";
import { moveRevisions } from "../../snapshot/revisions.ts";
import { KvStateMachine } from "../../state-machine.ts";
import { toByteKey } from "../byte-key.ts";
import type { Tree } from "../tree.ts";
import { isUnchangedBeforeFloor } from "./unchanged-keys.ts";

const VALUE = Buffer.from("value");
const KEYS = ["a", "a1", "a2", "b", "b1", "c"];

/** A flat store that keeps its last three revisions. */
function shortStore(): KvStateMachine {
  const store = KvStateMachine.flat();
  store.tree.history.isKept = true;
  store.tree.history.keep({ revisions: 3, ageMs: 0, bytes: 1 << 20 }, 0);
  return store;
}

/** Deletes an existing key if `deletes` is set, and otherwise puts it. */
function write(tree: Tree, text: string, deletes: boolean = false): void {
  const [key, nowMs] = [toByteKey(text), tree.revision];
  const node = tree.find(key);
  if (node === null) {
    tree.create(key, VALUE, 0, VALUE.length, nowMs);
  } else if (deletes) {
    tree.remove(key, false, nowMs);
  } else {
    tree.update(node, VALUE, 0, VALUE.length, nowMs);
  }
}

/** The tree of a replica that starts from the store's snapshot, or from a backup that moves the revisions by `distance`. */
async function restoredFrom(store: KvStateMachine, level: number, distance = 0): Promise<Tree> {
  const snapshot = store.takeSnapshot(level);
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let chunk; (chunk = snapshot.next(100)) !== null;) {
      yield Buffer.from(chunk);
    }
  }
  const restored = KvStateMachine.flat();
  await restored.restoreSnapshot(
    distance === 0 ? chunks() : moveRevisions(chunks(), distance, level),
    level,
  );
  snapshot.close();
  return restored.tree;
}

test("a range is unchanged exactly if no write before the floor has touched it, also after a restart", async () => {
  const writes = fc.array(fc.tuple(fc.constantFrom(...KEYS), fc.boolean()), { size: "medium" });
  await fc.assert(
    fc.property(writes, fc.boolean(), fc.boolean(), async (steps, isPinned, isRestarted) => {
      const store = shortStore();
      // A reader keeps discarded changes in memory.
      const view = isPinned ? store.tree.pin() : null;
      steps.forEach(([key, deletes]) => write(store.tree, key, deletes));
      const tree = isRestarted ? await restoredFrom(store, 7) : store.tree;
      for (let from = 2; from < tree.history.floor; from++) {
        const missed = steps.slice(from - 2, tree.history.floor - 2).map(([key]) => key);
        const ask = (key: string, isPrefix: boolean): boolean =>
          isUnchangedBeforeFloor(tree, toByteKey(key), isPrefix, from);
        expect(KEYS.map((key) => ask(key, false))).toEqual(
          KEYS.map((key) => !missed.includes(key)),
        );
        expect(["", ...KEYS].map((key) => ask(key, true))).toEqual(
          ["", ...KEYS].map((prefix) => !missed.some((key) => key.startsWith(prefix))),
        );
      }
      view?.close();
    }),
  );
});

test("a delete that the list has evicted, or that a snapshot of level 6 lacks, is never missed", async () => {
  const store = shortStore();
  const { tree } = store;
  const isUnchanged = (from: number): boolean =>
    isUnchangedBeforeFloor(tree, toByteKey("gone"), false, from);
  const churn = (name: string, count: number): void => {
    for (let at = 0; at < 2 * count; at++) {
      write(tree, `${name}${at >> 1}`, true);
    }
  };
  write(tree, "gone");
  write(tree, "gone", true);
  churn("early", 20_000);
  const recent = tree.revision;
  churn("late", 10);
  expect([isUnchanged(3), isUnchanged(recent)]).toEqual([false, true]);

  const restored = await restoredFrom(store, 6);
  expect(isUnchangedBeforeFloor(restored, toByteKey("gone"), false, recent)).toBe(false);
});

test("no watch resumes across a compaction and a restart, or across the restore of a backup", async () => {
  const store = shortStore();
  for (let count = 0; count < 20; count++) {
    write(store.tree, "busy", true);
  }
  const resumes = (tree: Tree, from: number): boolean =>
    isUnchangedBeforeFloor(tree, toByteKey("quiet"), false, from);
  expect(resumes(await restoredFrom(store, 7), 5)).toBe(true);
  expect(resumes(await restoredFrom(store, 7, 3), 5)).toBe(false);
  store.tree.history.forgetBelow(10);
  const restarted = await restoredFrom(store, 7);
  expect([resumes(restarted, 9), resumes(restarted, 10)]).toEqual([false, true]);
});

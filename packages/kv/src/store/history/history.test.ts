import { describe, expect, it } from "vitest";
import { keyText, toByteKey } from "../byte-key.ts";
import { DEFAULT_LIMITS } from "./history-limits.ts";
import type { ChangeCursor, History } from "./history.ts";
import { ValueNode } from "../node.ts";
import { changedValuesIn } from "../query/values-in.ts";
import { RECORD_HEAD_BYTES } from "../record.ts";
import { Tree } from "../tree.ts";

const NOW = 1_800_000_000_000;

function treeWithHistory(): Tree {
  const tree = new Tree();
  tree.history.isKept = true;
  return tree;
}

function put(tree: Tree, key: string, value: string, nowMs: number = NOW): number {
  const bytes = Buffer.from(value);
  const node = tree.find(toByteKey(key));
  return node instanceof ValueNode
    ? tree.update(node, bytes, 0, bytes.length, nowMs)
    : tree.create(toByteKey(key), bytes, 0, bytes.length, nowMs);
}

/** Returns one line for each remaining change. */
function drain(history: History, cursor: ChangeCursor): string[] {
  const lines: string[] = [];
  while (history.next(cursor)) {
    const { afterBuf, afterEnd, afterStart, beforeBuf, beforeEnd, beforeStart } = cursor;
    const before = textOf(beforeBuf, beforeStart, beforeEnd);
    const after = textOf(afterBuf, afterStart, afterEnd);
    lines.push(
      `${cursor.revision}${cursor.isLastOfRevision ? "." : ""} ${keyText(cursor.key)}` +
        `${cursor.isDirectory ? "/" : ""} ${before}>${after}`,
    );
  }
  return lines;
}

function textOf(buf: Buffer, start: number, end: number): string {
  return end === 0 ? "" : `"${buf.toString("utf8", start + RECORD_HEAD_BYTES, end)}"`;
}

function readFrom(tree: Tree, revision: number): string[] {
  const cursor = tree.history.from(revision);
  return cursor === null ? ["below the floor"] : drain(tree.history, cursor);
}

describe("a history", () => {
  it("records every change with its previous value, in revision order", () => {
    const tree = treeWithHistory();
    put(tree, "a/b", "1");
    put(tree, "a/b", "22");
    tree.makeDirectory(toByteKey("a/c/d"), NOW);
    tree.remove(toByteKey("a"), true, NOW);
    put(tree, "a", "3");
    expect(readFrom(tree, 1)).toEqual([
      '1 a/ >""',
      '1. a/b >"1"',
      '2. a/b "1">"22"',
      '3 a/c/ >""',
      '3. a/c/d/ >""',
      '4 a/ "">',
      '4 a/b "22">',
      '4 a/c/ "">',
      '4. a/c/d/ "">',
      '5. a >"3"',
    ]);
    expect(readFrom(tree, 4)).toHaveLength(5);
    expect(readFrom(tree, 6)).toEqual([]);
  });

  it("lets a reader resume, even within a revision", () => {
    const tree = treeWithHistory();
    put(tree, "a/b", "1");
    const cursor = tree.history.from(1) as ChangeCursor;
    expect(tree.history.next(cursor)).toBe(true);
    put(tree, "a/b", "2");
    expect(drain(tree.history, cursor)).toEqual(['1. a/b >"1"', '2. a/b "1">"2"']);
    put(tree, "a/b", "3");
    expect(drain(tree.history, cursor)).toEqual(['3. a/b "2">"3"']);
  });

  it("returns no earlier changes to a reader that waits for a future revision", () => {
    const tree = treeWithHistory();
    const cursor = tree.history.from(3) as ChangeCursor;
    put(tree, "a", "1");
    expect(drain(tree.history, cursor)).toEqual([]);
    put(tree, "a", "2");
    put(tree, "a", "3");
    expect(drain(tree.history, cursor)).toEqual(['3. a "2">"3"']);
  });

  it("omits writes made while it was disabled", () => {
    const tree = new Tree();
    put(tree, "a", "1");
    expect(tree.history.floor).toBe(2);
    tree.history.isKept = true;
    put(tree, "a", "2");
    expect(tree.history.floor).toBe(2);
    expect(readFrom(tree, 1)).toEqual(["below the floor"]);
    expect(readFrom(tree, 2)).toEqual(['2. a "1">"2"']);
  });

  it("keeps the latest revisions regardless of age, and recent ones regardless of count", () => {
    const tree = treeWithHistory();
    for (let i = 0; i < DEFAULT_LIMITS.revisions + 500; i++) {
      put(tree, `key-${i % 10}`, String(i), NOW);
    }
    expect(tree.history.floor).toBe(1);
    put(tree, "late", "", NOW + DEFAULT_LIMITS.ageMs + 1);
    expect(tree.history.revision - tree.history.floor + 1).toBe(DEFAULT_LIMITS.revisions);
    expect(readFrom(tree, tree.history.floor)).toHaveLength(DEFAULT_LIMITS.revisions);
  });

  it("stays within its byte limit and marks a slow reader as lost", () => {
    const tree = treeWithHistory();
    put(tree, "a", "first");
    const cursor = tree.history.from(1) as ChangeCursor;
    const value = "v".repeat(1 << 20);
    for (let i = 0; i < 70; i++) {
      put(tree, "a", value);
      expect(tree.history.bytes).toBeLessThanOrEqual(DEFAULT_LIMITS.bytes);
    }
    expect(tree.history.floor).toBeGreaterThan(1);
    expect(tree.history.next(cursor)).toBe(false);
    expect(cursor.isLost).toBe(true);
  });

  it("applies new limits from then on", () => {
    const tree = treeWithHistory();
    for (let i = 0; i < 20; i++) {
      put(tree, "a", String(i), NOW + i);
    }
    const { bytes } = tree.history;
    tree.history.keep({ ...DEFAULT_LIMITS, revisions: 5, ageMs: 10 }, NOW + 19);
    expect(tree.history.floor).toBe(10);
    tree.history.keep({ ...DEFAULT_LIMITS, revisions: 5, ageMs: 0 }, NOW + 19);
    expect(tree.history.floor).toBe(16);
    put(tree, "a", "20", NOW + 20);
    expect(tree.history.floor).toBe(17);
    tree.history.keep({ ...DEFAULT_LIMITS, bytes: bytes / 10 }, NOW + 20);
    expect(tree.history.floor).toBe(21);
  });

  it("compacts up to a revision, and at most up to the next one", () => {
    const tree = treeWithHistory();
    put(tree, "a", "1");
    put(tree, "a", "2");
    tree.history.forgetBelow(2);
    expect(readFrom(tree, 1)).toEqual(["below the floor"]);
    expect(readFrom(tree, 2)).toEqual(['2. a "1">"2"']);
    tree.history.forgetBelow(100);
    expect(tree.history.floor).toBe(3);
    expect(tree.history.bytes).toBe(0);
  });
});

it("finds the values of a directory that changed after a revision, or reports that it cannot", () => {
  const tree = treeWithHistory();
  const changedAfter = (revision: number): string[] | undefined =>
    changedValuesIn(tree, "d", revision)?.map((each) => `${each.key}=${String(each.copyValue())}`);
  const write = (key: string, value: string): number => {
    put(tree, key, value);
    tree.history.commit(NOW);
    return tree.revision;
  };
  const first = write("d/a", "1");
  ["d/b", "dd/c", "d/b"].forEach((key, at) => write(key, String(at)));
  expect(changedAfter(first)).toEqual(["d/b=2"]);
  expect(changedAfter(tree.revision)).toEqual([]);
  tree.history.forgetBelow(tree.revision);
  expect(changedAfter(first)).toBeUndefined();
});

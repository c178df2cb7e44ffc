import { beforeEach, expect, it, vi } from "vitest";
import { toByteKey } from "../store/byte-key.ts";
import { DEFAULT_LIMITS } from "../store/history/history-limits.ts";
import { Tree } from "../store/tree.ts";
import { MAX_IDLE_REVIEWS, MAX_LAG_BYTES, Retention } from "./retention.ts";

const VALUE = Buffer.alloc(1 << 20);
let tree: Tree;
let retention: Retention;
let reader: { position: number; progress: number; onOvertaken: () => void };

function review(isPeriodic: boolean): void {
  const hub = { position: tree.revision + 1, progress: 0, onOvertaken: () => {} };
  retention.review(hub, [reader], isPeriodic);
}

const isRetained = (): boolean => tree.history.resume(reader.position) !== null;

// The reader is within a delete that exceeds the history.
beforeEach(() => {
  tree = new Tree();
  tree.history.isKept = true;
  tree.history.keep({ ...DEFAULT_LIMITS, bytes: 1000 }, 0);
  tree.create(toByteKey("a"), VALUE, 0, VALUE.length, 0);
  retention = new Retention(tree.history);
  retention.reset(tree.revision + 1);
  const position = tree.remove(toByteKey("a"), false, 0);
  reader = { position, progress: 0, onOvertaken: vi.fn<() => void>() };
  review(false);
});

it("retains changes below the floor while their reader advances, and frees them afterwards", () => {
  for (; reader.progress < 3 * MAX_IDLE_REVIEWS; reader.progress++) {
    review(true);
  }
  expect(tree.history.floor).toBeGreaterThan(reader.position);
  expect(isRetained()).toBe(true);
  reader.position = Infinity;
  review(true);
  expect(tree.history.heldBytes).toBe(0);
});

it("drops a reader that has stopped", () => {
  for (let i = 0; i < MAX_IDLE_REVIEWS; i++) {
    review(true);
  }
  expect(isRetained()).toBe(true);
  review(true);
  expect(isRetained()).toBe(false);
  expect(reader.onOvertaken).toHaveBeenCalled();
});

it("drops a reader that is slower than the writers", () => {
  for (; reader.progress * VALUE.length < MAX_LAG_BYTES; reader.progress++) {
    expect(isRetained()).toBe(true);
    tree.create(toByteKey(`k${reader.progress}`), VALUE, 0, VALUE.length, 0);
    review(false);
  }
  expect(isRetained()).toBe(false);
});

import { beforeEach, describe, expect, it } from "vitest";
import { Rejection } from "../rejection.ts";
import { parentKey, toByteKey } from "./byte-key.ts";
import { DirectoryNode, ValueNode } from "./node.ts";
import { Tree } from "./tree.ts";

const VALUE = Buffer.from("vwx");

let tree: Tree;

beforeEach(() => {
  tree = new Tree();
});

function create(key: string, timestampMs = 1): number {
  return tree.create(toByteKey(key), VALUE, 0, 1, timestampMs);
}

function find(key: string) {
  return tree.find(toByteKey(key));
}

describe("creating", () => {
  it("creates parent directories at the same revision", () => {
    expect(create("a/b/c", 5)).toBe(1);
    expect(tree.nodeCount).toBe(3);
    for (const key of ["a", "a/b"]) {
      const directory = find(key);
      expect(directory).toBeInstanceOf(DirectoryNode);
      expect(directory).toMatchObject({ createRevision: 1, modRevision: 1, createdMs: 5 });
    }
    expect(find("a/b/c")).toBeInstanceOf(ValueNode);
  });

  it("does not change existing directories", () => {
    create("a/b", 1);
    create("a/c", 2);
    expect(find("a")).toMatchObject({
      createRevision: 1,
      modRevision: 1,
      version: 1,
      updatedMs: 1,
    });
  });

  it("rejects a key at any depth below a value and changes nothing", () => {
    create("a");
    expect(create("a/b")).toBe(Rejection.parentIsValue);
    expect(create("a/b/c/d")).toBe(Rejection.parentIsValue);
    expect(tree.makeDirectory(toByteKey("a/b"), 1)).toBe(Rejection.parentIsValue);
    expect(tree.nodeCount).toBe(1);
    expect(tree.revision).toBe(1);
  });

  it("rejects a write above the node limit and leaves no partial path", () => {
    tree = new Tree(3);
    expect(create("a/b")).toBe(1);
    expect(create("c/d")).toBe(Rejection.storeFull);
    expect(tree.makeDirectory(toByteKey("c/d"), 1)).toBe(Rejection.storeFull);
    expect(tree.nodeCount).toBe(2);
    expect(create("c")).toBe(2);
    expect(create("d")).toBe(Rejection.storeFull);
  });
});

describe("updating", () => {
  it("increments the version and keeps the creation metadata", () => {
    create("a", 10);
    const node = find("a");
    if (!(node instanceof ValueNode)) {
      throw new Error("no value");
    }
    expect(tree.update(node, VALUE, 1, 3, 20)).toBe(2);
    expect(node.holds(VALUE, 1, 3)).toBe(true);
    expect(node).toMatchObject({
      createRevision: 1,
      modRevision: 2,
      version: 2,
      createdMs: 10,
      updatedMs: 20,
    });
  });
});

describe("a directory", () => {
  it("is created once, with its parents", () => {
    expect(tree.makeDirectory(toByteKey("a/b"), 1)).toBe(1);
    expect(tree.makeDirectory(toByteKey("a/b"), 2)).toBe(0);
    expect(tree.makeDirectory(toByteKey(""), 2)).toBe(0);
    expect(tree.revision).toBe(1);
    expect(tree.nodeCount).toBe(2);
  });

  it("cannot replace a value", () => {
    create("a");
    expect(tree.makeDirectory(toByteKey("a"), 1)).toBe(Rejection.notDirectory);
  });
});

describe("removing", () => {
  it("takes a revision only if the key exists", () => {
    create("a/b");
    expect(tree.remove(toByteKey("a/b"), false, 1000)).toBe(2);
    expect(tree.remove(toByteKey("a/b"), false, 1000)).toBe(0);
    expect(tree.remove(toByteKey("x/y"), true, 1000)).toBe(0);
    expect(tree.revision).toBe(2);
  });

  it("keeps the parent directory", () => {
    create("a/b");
    tree.remove(toByteKey("a/b"), false, 1000);
    expect(find("a")).toBeInstanceOf(DirectoryNode);
    expect(tree.remove(toByteKey("a"), false, 1000)).toBe(3);
    expect(tree.nodeCount).toBe(0);
  });

  it("deletes a non-empty directory only if recursive, and then atomically", () => {
    for (const key of ["a/b/c", "a/b/d", "a/e", "ab"]) {
      create(key);
    }
    expect(tree.remove(toByteKey("a"), false, 1000)).toBe(Rejection.notEmpty);
    expect(tree.nodeCount).toBe(6);
    expect(tree.remove(toByteKey("a"), true, 1000)).toBe(5);
    expect(tree.nodeCount).toBe(1);
    expect(find("a/b/c")).toBeNull();
    expect(find("ab")).toBeInstanceOf(ValueNode);
  });

  it("frees the records of all deleted nodes", () => {
    create("a/b");
    create("a/c");
    const positions = ["a", "a/b", "a/c"].map((key) => find(key)?.recordStart);
    tree.remove(toByteKey("a/b"), false, 1000);
    tree.remove(toByteKey("a"), true, 1000);
    create("d/b");
    create("d/c");
    const taken = ["d", "d/b", "d/c"].map((key) => find(key)?.recordStart);
    expect(new Set(taken)).toEqual(new Set(positions));
  });

  it("never deletes the root", () => {
    create("a");
    expect(tree.remove(toByteKey(""), true, 1000)).toBe(Rejection.isRoot);
    expect(tree.nodeCount).toBe(1);
  });

  it("lets a value become a directory and the reverse", () => {
    create("a");
    tree.remove(toByteKey("a"), false, 1000);
    expect(create("a/b")).toBe(3);
    tree.remove(toByteKey("a"), true, 1000);
    expect(create("a")).toBe(5);
    expect(find("a")).toMatchObject({ createRevision: 5, version: 1 });
  });
});

it("a key of thousands of segments is created and removed", () => {
  const key = toByteKey(Array.from({ length: 4096 }, () => "d").join("/"));
  expect(tree.create(key, VALUE, 0, 1, 1)).toBe(1);
  expect(tree.nodeCount).toBe(4096);
  expect(tree.find(parentKey(key))).toBeInstanceOf(DirectoryNode);
  expect(tree.remove(toByteKey("d"), true, 1000)).toBe(2);
  expect(tree.nodeCount).toBe(0);
});

describe("a cached node", () => {
  it("resolves to the key's current node after an update, a delete or a re-creation", () => {
    create("a");
    const node = find("a")!;
    const { era } = tree;
    tree.update(node as ValueNode, VALUE, 0, 3, 2);
    expect(tree.findAgain(node, era)).toBe(node);
    tree.remove(toByteKey("a"), false, 1000);
    expect(tree.findAgain(node, era)).toBeNull();
    create("a");
    expect(tree.findAgain(node, era)).toBe(find("a"));
  });

  it("is looked up again after the tree is replaced", () => {
    create("a");
    const node = find("a")!;
    const { era } = tree;
    const other = new Tree();
    other.create(toByteKey("a"), VALUE, 0, 3, 9);
    tree.takeOver(other);
    expect(tree.findAgain(node, era)).toBe(find("a"));
    expect(tree.findAgain(node, era)).not.toBe(node);
  });
});

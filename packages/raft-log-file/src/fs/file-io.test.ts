import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { removeTree } from "./file-io.ts";
import { nodeFileSystem } from "./node-file-system.ts";

function treeWithLinks(): { tree: string; link: string; outside: string } {
  const target = scratchDirectory();
  const tree = join(scratchDirectory(), "tree");
  const [link, outside] = [join(tree, "a", "link"), join(target, "file")];
  mkdirSync(join(tree, "a", "empty"), { recursive: true });
  writeFileSync(join(tree, "a", "file"), "");
  writeFileSync(outside, "");
  symlinkSync(target, link);
  symlinkSync(join(target, "missing"), join(tree, "dangling"));
  return { tree, link, outside };
}

test("removes a tree and its links, but not their targets", async () => {
  const { tree, outside } = treeWithLinks();
  expect(await removeTree(nodeFileSystem, tree)).toBe(true);
  expect([existsSync(tree), existsSync(outside)]).toEqual([false, true]);
  expect(await removeTree(nodeFileSystem, tree)).toBe(false);
});

test("does not follow a link that it cannot remove", async () => {
  const { tree, link, outside } = treeWithLinks();
  const denied = Object.assign(new Error("denied"), { code: "EPERM" });
  const remove = (path: string): Promise<void> =>
    path === link ? Promise.reject(denied) : nodeFileSystem.remove(path);
  await expect(removeTree({ ...nodeFileSystem, remove }, tree)).rejects.toBe(denied);
  expect(existsSync(outside)).toBe(true);
});

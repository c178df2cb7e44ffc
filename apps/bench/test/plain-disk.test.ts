import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { tmpdir } from "node:os";
import { test } from "vitest";
import { type DiskSpace, PlainDisk } from "../src/log/plain-disk.ts";

const HALF_FILE = 32 << 20;

test.each<[DiskSpace, number[]]>([
  ["new", [2, 1]],
  ["fresh", [1]],
  ["allocated", [2]],
])("writing three half files to %s space leaves files of %j halves", async (space, left) => {
  const directory = mkdtempSync(join(tmpdir(), "dt-plain-"));
  const disk = new PlainDisk(directory, "disk", space);
  try {
    for (let i = 0; i < 3; i++) {
      assert.equal((await disk.run(0, HALF_FILE)).bytes, HALF_FILE);
    }
    const files = readdirSync(directory).toSorted();
    assert.deepEqual(
      files.map((name) => statSync(join(directory, name)).size / HALF_FILE),
      left,
    );
  } finally {
    disk.close();
    rmSync(directory, { recursive: true });
  }
});

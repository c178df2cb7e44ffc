import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { IMPORT_TABLE } from "../../src/layers/import-table.ts";
import { root } from "../user-machine.kit.ts";
import { violationsInRepository } from "./fixture-tree.ts";

function importFrom(area: string, specifier: string): string[] {
  return violationsInRepository({
    [`packages/cluster/src/${area}/file.ts`]: `import type { X } from "${specifier}";\nexport type Y = X;\n`,
  });
}

test.each([
  ["groups", "./other.ts"],
  ["groups", "../acl/guard.ts"],
  ["metadata", "../errors.ts"],
  ["recovery", "../backup/scan.ts"],
])("%s of cluster may import %s", (area, specifier) => {
  expect(importFrom(area, specifier)).toEqual([]);
});

test.each([
  ["acl", "../groups/kinds.ts", "area-import"],
  ["backup", "../recovery/plan.ts", "area-import"],
  ["node", "../index.ts", "area-import"],
  ["utilities", "../errors.ts", "unlisted-area"],
])("%s of cluster may not import %s", (area, specifier, rule) => {
  expect(importFrom(area, specifier)).toEqual([expect.stringContaining(`file.ts:1: ${rule}: `)]);
});

test("ARCHITECTURE.md lists the folders of cluster in the enforced order", () => {
  const entries = readdirSync(join(root, "packages/cluster/src"));
  const folders = IMPORT_TABLE["cluster"]?.order?.filter(
    (name) => name !== "gen" && entries.includes(name),
  );
  const [, section = ""] = readFileSync(join(root, "ARCHITECTURE.md"), "utf8").split(
    /^### Inside cluster$/mu,
  );
  expect(section.split(/^#/mu)[0]?.match(/(?<=^\| `)[\w-]+/gmu)).toEqual(folders);
});

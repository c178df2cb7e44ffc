import { describe, expect, it } from "vitest";
import { violationsInRepository } from "./fixture-tree.ts";

describe("import cycles", () => {
  it("reports the import that closes a cycle, with the files in it", () => {
    expect(
      violationsInRepository({
        "packages/rpc/src/a.ts": 'import "./wire/b.ts";',
        "packages/rpc/src/wire/b.ts": 'import "./c.ts";',
        "packages/rpc/src/wire/c.ts": '// one\nimport "../a.ts";',
      }),
    ).toEqual([
      "packages/rpc/src/wire/c.ts:2: import-cycle: c.ts -> ../a.ts -> b.ts -> c.ts; " +
        "move the shared code to its own file, or depend on an interface",
    ]);
  });

  it.each([
    ["a type import", 'import type { A } from "./a.ts"; export type B = A;'],
    ["an inline type import", 'import { type A } from "./a.ts"; export type B = A;'],
    ["a re-export", 'export type { A } from "./a.ts";'],
    ["an import inside a type", 'export type B = import("./a.ts").A;'],
    ["an import of the file itself", 'import "./b.ts";'],
  ])("finds a cycle through %s", (_, text) => {
    expect(
      violationsInRepository({
        "packages/kv/src/a.ts": 'import "./b.ts";',
        "packages/kv/src/b.ts": text,
      }),
    ).toEqual([expect.stringContaining("packages/kv/src/b.ts:1: import-cycle: ")]);
  });

  it("accepts two paths to the same file", () => {
    expect(
      violationsInRepository({
        "packages/kv/src/a.ts": 'import "./b.ts"; import "./c.ts";',
        "packages/kv/src/b.ts": 'import "./c.ts";',
        "packages/kv/src/c.ts": "export {};",
      }),
    ).toEqual([]);
  });
});

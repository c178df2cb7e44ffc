import { readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Maps the declaration file of each entry point of `dt` to the name that users import. A name that several modules export
 * belongs to the first. That is dt/rpc, because the others re-export its names.
 */
export function entryPoints(root: string): Map<string, string> {
  const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    exports: Record<string, { types?: string }>;
  };
  const entries = Object.entries(exports).flatMap(([path, { types }]) =>
    types === undefined ? [] : [[join(root, types), join("dt", path)] as const],
  );
  return new Map(entries.toSorted((a, b) => Number(b[1] === "dt/rpc") - Number(a[1] === "dt/rpc")));
}

// In the root package, the workspaces are plain directories, so Node cannot resolve their `@dt/*` names. These functions
// switch the built code between package names and relative paths.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { products, root } from "./workspaces.mjs";

/** Exists while the build of a checkout has relative imports. */
export const packingMarker = join(root, "node_modules", ".packing");

/** @param {string} base The checkout, or a copy of its build. */
export function useRelativeImports(base = root) {
  const entries = readEntries(base);
  rewrite(base, /"(@dt\/[a-z/-]+)"/g, (name, directory) =>
    entries.has(name) ? `./${relative(directory, entries.get(name))}` : undefined,
  );
}

/** Reverts `useRelativeImports` in a checkout. Only rewritten imports begin with "./../". */
export function restoreImports() {
  if (existsSync(packingMarker)) {
    const names = new Map([...readEntries(root)].map(([name, file]) => [file, name]));
    rewrite(root, /"(\.\/\.\.\/[^"\n]+)"/g, (path, directory) => names.get(join(directory, path)));
    rmSync(packingMarker);
  }
}

/** The file of each entry point, by its import specifier. */
function readEntries(base) {
  const entries = new Map();
  for (const workspace of products) {
    const manifest = JSON.parse(readFileSync(join(base, workspace, "package.json"), "utf8"));
    for (const [path, target] of Object.entries(manifest.exports ?? {})) {
      // The compiler finds a types-only entry by the name that its code would have.
      const file = target.default ?? target.types.replace(/\.d\.ts$/, ".js");
      entries.set(join(manifest.name, path), join(base, workspace, file));
    }
  }
  return entries;
}

/** Replaces each quoted specifier for which `replacement` returns another one. */
function rewrite(base, pattern, replacement) {
  for (const file of builtFiles(base)) {
    const code = readFileSync(file, "utf8");
    const changed = code.replaceAll(
      pattern,
      (_, specifier) => `"${replacement(specifier, dirname(file)) ?? specifier}"`,
    );
    if (changed !== code) {
      writeFileSync(file, changed);
    }
  }
}

function builtFiles(base) {
  return products
    .map((workspace) => join(base, workspace, "dist"))
    .filter((dist) => existsSync(dist))
    .flatMap((dist) =>
      readdirSync(dist, { recursive: true })
        .filter((name) => /^(?:src|testing|bundle)\b.*\.(?:js|d\.ts)$/.test(name))
        .map((name) => join(dist, name)),
    );
}

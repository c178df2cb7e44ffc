// In the root package, the workspaces are plain directories, so Node cannot resolve their `@dt/*` names. These functions
// switch the built code between package names and relative paths.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { readEntries } from "./entries.mjs";
import { products, root } from "./workspaces.mjs";

const RESOLVE = "import.meta.resolve(";

/** Exists while the build of a checkout has relative imports. */
export const packingMarker = join(root, "node_modules", ".packing");

/** @param {string} base The checkout, or a copy of its build. */
export function useRelativeImports(base = root) {
  const entries = new Map(readEntries(base).map((entry) => [entry.name, entry]));
  rewrite(base, /"(@dt\/[a-z/-]+)"/g, (name, file, before) => {
    const { module, bundle = module } = entries.get(name) ?? {};
    // Code shares the bundle with the user's modules that it loads. `import.meta.resolve` locates files beside the module.
    const isImport = file.endsWith(".js") && before !== RESOLVE;
    return module && `./${relative(dirname(file), isImport ? bundle : module)}`;
  });
}

/** Reverts `useRelativeImports` in a checkout. Only rewritten imports begin with "./../". */
export function restoreImports() {
  if (existsSync(packingMarker)) {
    const names = new Map(
      readEntries(root).flatMap(({ name, module, bundle }) => [
        [module, name],
        [bundle, name],
      ]),
    );
    rewrite(root, /"(\.\/\.\.\/[^"\n]+)"/g, (path, file) => names.get(join(dirname(file), path)));
    rmSync(packingMarker);
  }
}

/** Replaces each quoted specifier for which `replacement` returns another one. */
function rewrite(base, pattern, replacement) {
  for (const file of builtFiles(base)) {
    const code = readFileSync(file, "utf8");
    const changed = code.replaceAll(
      pattern,
      (_, specifier, at) =>
        `"${replacement(specifier, file, code.slice(at - RESOLVE.length, at)) ?? specifier}"`,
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

import { join } from "node:path";
import { products, readManifest } from "./workspaces.mjs";

/** The bundle of all libraries, to which the `exports` of the root manifest point. */
export const LIBRARY_BUNDLE = "apps/cli/dist/bundle/library";

/**
 * Returns the entry points of the packages and apps, each with its import specifier and its compiled module. Those of the
 * packages and the server also have a file in `LIBRARY_BUNDLE`.
 * @param {string} base The checkout, or a copy of its build.
 * @returns {{ name: string, module: string, bundle?: string }[]}
 */
export function readEntries(base) {
  return products.flatMap((workspace) => {
    const manifest = readManifest(join(base, workspace));
    const isLibrary = workspace.startsWith("packages/") || workspace === "apps/server";
    return Object.entries(manifest.exports ?? {}).map(([path, target]) => {
      const name = join(manifest.name, path);
      // The compiler finds a types-only entry by the name that its code would have.
      const module = join(
        base,
        workspace,
        target.default ?? target.types.replace(/\.d\.ts$/, ".js"),
      );
      const file = `${name.slice("@dt/".length).replaceAll("/", "-")}.js`;
      return isLibrary && target.default
        ? { name, module, bundle: join(base, LIBRARY_BUNDLE, file) }
        : { name, module };
    });
  });
}

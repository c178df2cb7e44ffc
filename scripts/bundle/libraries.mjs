// Bundles the entry points that users import. The entries of one bundle share chunks, so each class exists once.
// The modules stay in the package for their types, and for the threads and processes that a library starts.
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { rolldown } from "rolldown";
import { LIBRARY_BUNDLE, readEntries } from "../entries.mjs";
import { root } from "../workspaces.mjs";
import { asciiOnly, checkResolvable, keepModuleUrl, OUTPUT } from "./plugins.mjs";
import { skipBarrels } from "./skip-barrels.mjs";

/** Bundles all libraries together, for the `dt` package. Their dependencies are installed as usual. */
export async function bundleMainPackage() {
  const dir = join(root, LIBRARY_BUNDLE);
  await using build = await rolldown({
    input: Object.fromEntries(
      readEntries(root).flatMap(({ module, bundle }) =>
        bundle ? [[basename(bundle, ".js"), module]] : [],
      ),
    ),
    platform: "node",
    external: /^(?![./]|@dt\/)/,
    plugins: [skipBarrels(), keepModuleUrl(dir), checkResolvable(dir), asciiOnly()],
  });
  await build.write({ ...OUTPUT, keepNames: true, dir });
}

/**
 * Bundles one unpacked library, and points the `exports` of its manifest at the result.
 * @param {string} directory
 * @param {{ exports: Record<string, { default?: string }> }} manifest
 */
export async function bundleLibrary(directory, { exports }) {
  const input = {};
  for (const [path, target] of Object.entries(exports).filter(([, each]) => each.default)) {
    const name = path === "." ? "index" : path.slice(2).replaceAll("/", "-");
    input[name] = join(directory, target.default);
    target.default = `./dist/bundle/${name}.js`;
  }
  const dir = join(directory, "dist", "bundle");
  await using build = await rolldown({
    input,
    cwd: directory,
    platform: "node",
    external: /^(?![./])/,
    plugins: [withSourceMaps(), keepModuleUrl(dir)],
  });
  await build.write({
    ...OUTPUT,
    keepNames: true,
    dir,
    sourcemap: true,
    sourcemapExcludeSources: true,
  });
}

/** Makes the bundle's source map lead to the TypeScript files. */
function withSourceMaps() {
  const read = (file) => readFileSync(file, "utf8");
  return {
    name: "with-source-maps",
    load: { filter: { id: /^\// }, handler: (id) => ({ code: read(id), map: read(`${id}.map`) }) },
  };
}

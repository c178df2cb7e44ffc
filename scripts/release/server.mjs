import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { findPinned } from "../choose-node.mjs";
import { licenseNotices } from "../licenses.mjs";
import { readManifest, root } from "../workspaces.mjs";

/**
 * Creates the contents of the server archive: the package, its dependencies, the pinned Node and a launcher.
 * @param {string} directory
 * @param {string} stagedPackage
 */
export function stageServer(directory, stagedPackage) {
  const node = findPinned(join(root, "node_modules"));
  if (node === null) {
    throw new Error(
      `cannot build the server archive: no Node is pinned for ${process.platform}-${process.arch}`,
    );
  }
  const lib = join(directory, "lib");
  cpSync(stagedPackage, lib, { recursive: true });
  // Node stays out of bin/, so that it does not replace the user's Node when bin/ is on the PATH.
  cpSync(node, join(lib, "node"));
  // The CLI derives the command in its hints from this name.
  symlinkSync(readManifest(lib).bin.dt, join(lib, "dt"));
  cpSync(join(import.meta.dirname, "launcher.sh"), join(directory, "bin/dt"));
  for (const file of ["LICENSE", "deploy/dt.service", "deploy/dt@.service"]) {
    cpSync(join(root, file), join(directory, file));
  }
  for (const name of ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "docs", "examples"]) {
    symlinkSync(join("lib", name), join(directory, name));
  }
  const dependencies = copyDependencies(lib);
  const bundled = globSync("apps/*/dist/*/LICENSES.txt", { cwd: lib }).toSorted();
  const notices = [
    licenseNotices([dirname(dirname(node)), ...dependencies]),
    ...bundled.map((file) => readFileSync(join(lib, file), "utf8")),
  ];
  writeFileSync(join(directory, "THIRD-PARTY-LICENSES.txt"), notices.join("\n"));
}

/**
 * Copies the runtime dependencies in pnpm's layout. Unlike a new install, this ships the versions that were tested.
 * @param {string} lib
 * @returns {Set<string>} The source directories.
 */
function copyDependencies(lib) {
  const copied = new Set();
  const inArchive = (path) => join(lib, relative(root, path));
  const visit = (dependent, nodeModules) => {
    const { dependencies = {}, optionalDependencies = {} } = readManifest(dependent);
    const optional = Object.keys(optionalDependencies).filter((name) =>
      existsSync(join(nodeModules, name)),
    );
    for (const name of new Set([...Object.keys(dependencies), ...optional])) {
      const link = join(nodeModules, name);
      const source = realpathSync(link);
      mkdirSync(dirname(inArchive(link)), { recursive: true });
      symlinkSync(relative(dirname(link), source), inArchive(link));
      if (!copied.has(source)) {
        copied.add(source);
        // A package's own node_modules has only pnpm's command shims, which contain this machine's paths.
        const filter = (path) => path !== join(source, "node_modules");
        cpSync(source, inArchive(source), { recursive: true, filter });
        visit(source, source.slice(0, -readManifest(source).name.length));
      }
    }
  };
  visit(root, join(root, "node_modules"));
  return copied;
}

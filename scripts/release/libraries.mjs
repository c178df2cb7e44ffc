import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { bundleLibrary } from "../bundle/libraries.mjs";
import { readManifest, root } from "../workspaces.mjs";
import { archive, unarchive } from "./archive.mjs";
import { stageLibraryManual } from "./manual.mjs";

const SCOPE = "@dt/";

/** The names of the libraries, without their scope. */
export const LIBRARIES = fs.readdirSync(join(root, "packages"));

/** @param {{ dependencies?: object }} manifest */
function ownDependencies({ dependencies = {} }) {
  return Object.keys(dependencies).filter((name) => name.startsWith(SCOPE));
}

/**
 * These libraries and all that they depend on.
 * @param {readonly string[]} names
 */
export function withDependencies(names) {
  const all = new Set(names);
  for (const name of all) {
    for (const each of ownDependencies(readManifest(join(root, "packages", name)))) {
      all.add(each.slice(SCOPE.length));
    }
  }
  return [...all];
}

/**
 * Writes a library's tarball to `output`, and returns its file name.
 * @param {string} name
 * @param {string} output
 * @param {string} scratch
 * @param {boolean} isVendored The project installs the tarballs of its dependencies too.
 */
export async function packLibrary(name, output, scratch, isVendored = false) {
  const staged = join(scratch, name, "package");
  const packed = join(scratch, `${name}.tgz`);
  fs.mkdirSync(dirname(staged));
  execFileSync("pnpm", ["pack", "--out", packed], { cwd: join(root, "packages", name) });
  unarchive(packed, dirname(staged));
  stageLibraryManual(staged, name);

  const manifest = readManifest(staged);
  await bundleLibrary(staged, manifest);
  // pnpm fetches a dependency from the registry even if the project has its tarball. No package manager fetches an optional peer.
  for (const each of isVendored ? ownDependencies(manifest) : []) {
    (manifest.peerDependencies ??= {})[each] = manifest.dependencies[each];
    (manifest.peerDependenciesMeta ??= {})[each] = { optional: true };
    delete manifest.dependencies[each];
  }
  delete manifest.devDependencies;
  delete manifest.scripts;
  fs.writeFileSync(join(staged, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);

  const file = `dt-${name}-${manifest.version}.tgz`;
  archive(staged, join(output, file));
  return file;
}

import { cpSync, globSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { useRelativeImports } from "../relative-imports.mjs";
import { readManifest, root } from "../workspaces.mjs";
import { MANUAL_FILES, relinkManual } from "./manual.mjs";

/**
 * Creates the prebuilt `dt` package: the files of an install from git and those that the manual refers to, without the build scripts.
 * @param {string} directory
 */
export function stagePackage(directory) {
  const manifest = readManifest(root);
  // `files` names whole directories, because npm 12 takes quadratic time for patterns that match thousands of files.
  const include = manifest.files
    .filter((pattern) => !pattern.startsWith("!"))
    .flatMap((pattern) => [pattern, `${pattern}/**`]);
  const exclude = manifest.files
    .filter((pattern) => pattern.startsWith("!"))
    .map((pattern) => pattern.slice(1));
  for (const file of globSync(["LICENSE", ...MANUAL_FILES, ...include], { cwd: root, exclude })) {
    if (statSync(join(root, file)).isFile()) {
      cpSync(join(root, file), join(directory, file));
    }
  }
  delete manifest.scripts;
  writeFileSync(join(directory, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  useRelativeImports(directory);
  relinkManual(directory);
}

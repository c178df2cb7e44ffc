import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readManifest } from "../workspaces.mjs";
import { LIBRARIES } from "./libraries.mjs";

const LIBRARY = new RegExp(`@dt/(${LIBRARIES.join("|")})(?![\\w-])`, "gu");

/**
 * Gives an unpacked tarball its published names, and returns its manifest. Libraries import each other by those names:
 * with aliases, npm would install a second copy of a library that the project also depends on.
 * @param {string} directory
 * @param {{ name: string, scope: string, repository: string }} owner
 */
export function rename(directory, { name, scope, repository }) {
  const isLibrary = readManifest(directory).name !== "dt";
  const prefix = scope === "" ? `${name}-` : `${scope}/`;
  // The code of the main package has relative imports.
  const files = isLibrary ? "**/*.{js,ts,json,md}" : ["**/*.md", "examples/*/package.json"];
  for (const file of globSync(files, { cwd: directory })) {
    const original = readFileSync(join(directory, file), "utf8");
    const imported = [...new Set(original.match(/(?<=from ")@dt\/[\w-]+/gu))].join(" ");
    const text = original
      .replaceAll("./vendor/dt-*.tgz", (tarballs) => imported || tarballs)
      .replaceAll(LIBRARY, `${prefix}$1`)
      .replaceAll(/"file:\S+\/dt-(\d\S*)\.tgz"/gu, `"npm:${name}@$1"`)
      .replaceAll(/ \.\/dt-(\d\S*)\.tgz/gu, ` dt@npm:${name}@$1`);
    writeFileSync(join(directory, file), text);
  }
  const manifest = readManifest(directory);
  manifest.name = isLibrary ? manifest.name : name;
  manifest.repository = { type: "git", url: repository };
  delete manifest.private;
  writeFileSync(join(directory, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  return manifest;
}

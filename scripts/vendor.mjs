// Writes the tarballs of some libraries and of their dependencies to a project's vendor directory.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { LIBRARIES, packLibrary, withDependencies } from "./release/libraries.mjs";

const [path = "", ...words] = process.argv.slice(2);
const project = resolve(process.env.INIT_CWD ?? "", path);
const names = words.map((word) => word.replace(/^@dt\//u, ""));

if (names.length === 0 || names.some((name) => !LIBRARIES.includes(name))) {
  console.error(`usage: npm run vendor PROJECT LIBRARY...\nlibraries: ${LIBRARIES.join(", ")}`);
  process.exitCode = 2;
} else if (statSync(project, { throwIfNoEntry: false })?.isDirectory()) {
  await vendor(join(project, "vendor"));
} else {
  console.error(`${project} is not a directory`);
  process.exitCode = 2;
}

/**
 * Also replaces the libraries that the directory already has, so that their versions match.
 * @param {string} output
 */
async function vendor(output) {
  mkdirSync(output, { recursive: true });
  const libraryOf = (file) => /^dt-([a-z-]+)-\d.*\.tgz$/u.exec(file)?.[1];
  const old = readdirSync(output).filter((file) => LIBRARIES.includes(libraryOf(file)));
  const scratch = mkdtempSync(join(tmpdir(), "dt-vendor-"));
  try {
    const all = withDependencies([...names, ...old.map((file) => libraryOf(file))]);
    const files = await Array.fromAsync(all, (name) => packLibrary(name, output, scratch, true));
    old.filter((file) => !files.includes(file)).forEach((file) => rmSync(join(output, file)));
    console.log(`${files.join("\n")}\nIn ${project}, run: npm install ./vendor/dt-*.tgz`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

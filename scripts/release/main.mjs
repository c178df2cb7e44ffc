// Writes the release artifacts and their checksums to release/, or to a new directory that the argument names.
// It reads the build and never changes it.
import { hash } from "node:crypto";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { readManifest, root } from "../workspaces.mjs";
import { archive } from "./archive.mjs";
import { LIBRARIES, packLibrary } from "./libraries.mjs";
import { stagePackage } from "./package.mjs";
import { stageServer } from "./server.mjs";

const { version } = readManifest(root);
const [newDirectory] = process.argv.slice(2);
const output = resolve(newDirectory ?? join(root, "release"));
const scratch = mkdtempSync(join(tmpdir(), "dt-release-"));

try {
  if (newDirectory === undefined) {
    rmSync(output, { recursive: true, force: true });
  }
  mkdirSync(output);

  stagePackage(join(scratch, "package"));
  archive(join(scratch, "package"), join(output, `dt-${version}.tgz`));

  const server = `dt-${version}-${process.platform}-${process.arch}`;
  stageServer(join(scratch, server), join(scratch, "package"));
  archive(join(scratch, server), join(output, `${server}.tar.gz`));

  stageChart(join(scratch, "dt"));
  archive(join(scratch, "dt"), join(output, `dt-chart-${version}.tgz`));

  for (const name of LIBRARIES) {
    await packLibrary(name, output, scratch);
  }
  writeChecksums();
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

/** @param {string} directory */
function stageChart(directory) {
  cpSync(join(root, "deploy/chart"), directory, { recursive: true });
  const file = join(directory, "Chart.yaml");
  writeFileSync(file, readFileSync(file, "utf8").replaceAll("0.0.0-dev", version));
}

function writeChecksums() {
  const names = readdirSync(output).toSorted();
  const lines = names.map(
    (name) => `${hash("sha256", readFileSync(join(output, name)))}  ${name}\n`,
  );
  writeFileSync(join(output, "SHA256SUMS"), lines.join(""));
  console.log([...names, "SHA256SUMS"].map((name) => relative(".", join(output, name))).join("\n"));
}

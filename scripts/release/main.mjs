// Writes the release artifacts and their checksums to release/. It reads the build and never changes it.
import { execFileSync } from "node:child_process";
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
import { join } from "node:path";
import { products, readManifest, root } from "../workspaces.mjs";
import { stagePackage } from "./package.mjs";
import { stageServer } from "./server.mjs";

const { version } = readManifest(root);
const output = join(root, "release");
const scratch = mkdtempSync(join(tmpdir(), "dt-release-"));

try {
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output);

  stagePackage(join(scratch, "package"));
  archive("package", `dt-${version}.tgz`);

  const server = `dt-${version}-${process.platform}-${process.arch}`;
  stageServer(join(scratch, server), join(scratch, "package"));
  archive(server, `${server}.tar.gz`);

  stageChart(join(scratch, "dt"));
  archive("dt", `dt-chart-${version}.tgz`);

  packLibraries();
  writeChecksums();
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

/**
 * Archives a staged directory. Root extracts owners and modes as they are, so neither may come from the builder.
 * @param {string} directory
 * @param {string} name
 */
function archive(directory, name) {
  const options = { cwd: scratch, env: { ...process.env, COPYFILE_DISABLE: "1" } };
  execFileSync("chmod", ["-R", "a+rX,go-w", directory], options);
  execFileSync("tar", ["--owner=0", "--group=0", "-czf", join(output, name), directory], options);
}

/** @param {string} directory */
function stageChart(directory) {
  cpSync(join(root, "deploy/chart"), directory, { recursive: true });
  const file = join(directory, "Chart.yaml");
  writeFileSync(file, readFileSync(file, "utf8").replaceAll("0.0.0-dev", version));
}

function packLibraries() {
  for (const cwd of products.map((workspace) => join(root, workspace))) {
    if (readManifest(cwd).private !== true) {
      execFileSync("pnpm", ["pack", "--pack-destination", output], { cwd });
    }
  }
}

function writeChecksums() {
  const names = readdirSync(output).toSorted();
  const lines = names.map(
    (name) => `${hash("sha256", readFileSync(join(output, name)))}  ${name}\n`,
  );
  writeFileSync(join(output, "SHA256SUMS"), lines.join(""));
  console.log([...names, "SHA256SUMS"].map((name) => `release/${name}`).join("\n"));
}

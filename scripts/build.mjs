// Runs the `build` or `gen` task of every workspace through turbo, unless no file has changed since its last success.
// Turbo's own cache would rewrite the output, which other test runs may be using.
// Usage: node build.mjs [build|gen]
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root, toolEnv, workspaces } from "./workspaces.mjs";

const SHARED = ["pnpm-lock.yaml", "tsconfig.base.json", "turbo.json", "node_modules/.boot-stamp"];
const TASKS = {
  gen: { input: /\.proto$|^tools\/gen\/|package\.json$/, output: /\/src\/gen\// },
  build: { input: /(?<!\.md)$/, output: /\/(?:src\/gen|dist)\// },
};

const [task = "build"] = process.argv.slice(2);
const { input, output } = TASKS[task];
const stampFile = join(root, "node_modules", `.${task}-stamp`);

const files = listFiles();
// The inputs are read first, so that an edit during the build causes another one.
const inputs = fingerprint([
  ...SHARED,
  ...files.filter((file) => input.test(file) && !TASKS.build.output.test(file)),
]);
const stampOf = (all) => inputs + fingerprint(all.filter((file) => output.test(file)));
if (!existsSync(stampFile) || readFileSync(stampFile, "utf8") !== stampOf(files)) {
  rmSync(stampFile, { force: true });
  // The root manifest names no workspaces, so without --skip-infer turbo sees a single package.
  const { status, error, stdout, stderr } = spawnSync("turbo", ["--skip-infer", "run", task], {
    cwd: root,
    env: toolEnv,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  if (status === 0) {
    writeFileSync(stampFile, stampOf(listFiles()));
  } else {
    process.stderr.write(error === undefined ? stdout + stderr : `turbo: ${error.message}\n`);
    process.exitCode = 1;
  }
}

/** Lists the files of the scripts and the workspaces, as paths from the root. */
function listFiles() {
  const list = (directory) =>
    readdirSync(join(root, directory), { withFileTypes: true })
      .filter(({ name }) => !["node_modules", ".turbo", "__pycache__"].includes(name))
      .flatMap((entry) => {
        const path = `${directory}/${entry.name}`;
        return entry.isDirectory() ? list(path) : path;
      });
  return ["scripts", ...workspaces].flatMap(list);
}

/** @param {readonly string[]} paths */
function fingerprint(paths) {
  const modifiedAt = (path) => statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs;
  return hash("sha256", paths.map((path) => `${path} ${modifiedAt(path)}`).join("\n"));
}

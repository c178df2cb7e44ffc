// Runs the `build` or `gen` task of every workspace through turbo, unless no file has changed since its last success.
// Turbo's own cache would rewrite the output, which other test runs may be using.
// Usage: node build.mjs [build|gen]
import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { root, toolEnv, workspaceOf, workspaces } from "./workspaces.mjs";

const SHARED = ["pnpm-lock.yaml", "tsconfig.base.json", "turbo.json", "node_modules/.boot-stamp"];
const TASKS = {
  gen: { input: /\.proto$|^tools\/gen\/|package\.json$/, output: /\/src\/gen\// },
  build: { input: /(?<!\.md)$/, output: /\/(?:src\/gen|dist)\// },
};

const [task = "build"] = process.argv.slice(2);
const { input, output } = TASKS[task];
const stampFile = join(root, "node_modules", `.${task}-stamp`);

// The inputs are read first, so that an edit during the build causes another one.
const startMs = Date.now();
const files = listFiles();
const sources = files.filter((file) => input.test(file) && !TASKS.build.output.test(file));
const inputs = fingerprint([...SHARED, ...sources]);
const stateOf = (all) => inputs + fingerprint(all.filter((file) => output.test(file)));
// The stamp has the start time of the last run, and the state after it if it succeeded.
const [lastStartMs, lastState] = existsSync(stampFile)
  ? readFileSync(stampFile, "utf8").split(" ")
  : [];
if (lastState !== stateOf(files)) {
  exposeHiddenEdits(Number(lastStartMs));
  writeFileSync(stampFile, String(startMs));
  // The root manifest names no workspaces, so without --skip-infer turbo sees a single package.
  const options = { cwd: root, env: toolEnv, maxBuffer: Infinity };
  const turbo = execFile("turbo", ["--skip-infer", "run", task], options, (error, stdout) => {
    if (error === null && !turbo.killed) {
      writeFileSync(stampFile, `${startMs} ${stateOf(listFiles())}`);
    } else {
      process.stderr.write(`${stdout}${error?.message ?? "the build was interrupted"}\n`);
      process.exitCode ??= 1;
    }
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(signal, () => {
      process.exitCode = 128 + constants.signals[signal];
      turbo.kill();
    });
  }
}

/** The compiler skips a source that is older than its build info, such as one that was saved during a build or moved back. */
function exposeHiddenEdits(sinceMs) {
  for (const file of sources.filter((each) => /\.tsx?$/.test(each))) {
    const stats = statOf(file);
    const info = `${workspaceOf(file)}/dist/.tsbuildinfo`;
    if (stats?.ctimeMs >= sinceMs && stats.mtimeMs <= statOf(info)?.mtimeMs) {
      rmSync(join(root, info));
    }
  }
}

function statOf(path) {
  return statSync(join(root, path), { throwIfNoEntry: false });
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
  return hash("sha256", paths.map((path) => `${path} ${statOf(path)?.mtimeMs}`).join("\n"));
}

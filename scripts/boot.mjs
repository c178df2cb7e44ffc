// Entry of `npm start`, `npm test` and their siblings. Plain JavaScript without dependencies, because it
// runs before anything is installed and on whatever Node the machine has. It installs the locked
// dependencies when they changed, puts the pinned tools first on PATH, and runs the steps in order.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { chooseNode } from "./choose-node.mjs";
import { restoreImports } from "./relative-imports.mjs";
import { root, toolEnv, workspaces } from "./workspaces.mjs";

const stampFile = join(root, "node_modules", ".boot-stamp");
const repeatedSignalMs = 1_000;

const env = { ...toolEnv };

/** A named command; the name is what a failure is reported under. */
const step = (name, command, ...args) => ({ name, command, args });

const build = step("build", "node", "scripts/build.mjs");
const layers = step("layers", "node", "tools/dist/src/layers/main.js");
const formatting = step("format", "oxfmt", "--check");
const docs = (...flags) => [
  step("references", "node", "tools/dist/src/references/main.js", ...flags),
  step("site", "node", "tools/dist/src/site/main.js"),
];
const checks = [
  layers,
  step("lint", "oxlint"),
  step("unused", "knip"),
  ...docs("--check"),
  formatting,
];
// The root manifest names no workspaces, so without --skip-infer turbo sees a single package.
const turbo = (...turboArgs) => step("turbo", "turbo", "--skip-infer", "run", ...turboArgs);

/** Runs the given tiers of `tiers.mjs`, or all of them. Arguments go to vitest. */
const tests =
  (...tiers) =>
  (args) => [
    build,
    step("tests", "vitest", "run", ...tiers.map((tier) => `--project=${tier}*`), ...args),
  ];

const commands = {
  start: (args) => [build, step("start", "dt", "dev", "--nodes", "3", ...args)],
  build: () => [build],
  simulate: (args) => [
    build,
    step("simulate", "node", "tools/dist/src/cluster-sim/main.js", ...args),
  ],
  release: () => [build, step("release", "node", "scripts/release/main.mjs")],
  "release:publish": (args) => [step("publish", "node", "scripts/release/publish.mjs", ...args)],
  vendor: (args) => [build, step("vendor", "node", "scripts/vendor.mjs", ...args)],
  // Arguments go to turbo: more tasks, or a filter. The layer check needs @dt/tools with any filter.
  check: (args) => [
    turbo("lint", "test:unit", ...args),
    step("tools", "tsc", "-b", "tools"),
    layers,
    step("lint", "oxlint", "scripts", "vitest.config.ts"),
    formatting,
  ],
  lint: () => [build, ...checks],
  docs: () => [build, ...docs()],
  format: () => [step("format", "oxfmt")],
  publint: () => [
    build,
    ...readdirSync(join(root, "packages")).map((name) =>
      step(`publint ${name}`, "publint", "--strict", join("packages", name)),
    ),
  ],
  test: tests("unit", "integration"),
  "test:unit": (args) => [step("tests", "vitest", "run", "--project=unit", ...args)],
  // A path as the first argument selects files of any tier.
  "test:watch": (args) => [
    step(
      "tests",
      "vitest",
      "watch",
      ...(/^[^-]/.test(args[0] ?? "") ? [] : ["--project=unit"]),
      ...args,
    ),
  ],
  "test:e2e": tests("e2e"),
  "test:interop": tests("interop"),
  "test:stress": tests("stress"),
  "test:release": tests("release"),
  // One pool of workers runs them, so simulations use the CPU while other tests wait.
  "test:slow": tests("e2e", "interop", "stress", "release"),
  "test:all": tests(),
};

let current = null;
let stopSignal = null;
const lastSignalAt = new Map();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.on(signal, () => forward(signal));
}

const [name = "", ...args] = process.argv.slice(2);
process.exitCode = await main(name, args);

async function main(commandName, commandArgs) {
  const steps = Object.hasOwn(commands, commandName) ? commands[commandName] : undefined;
  if (steps === undefined) {
    process.stderr.write(`usage: boot.mjs ${Object.keys(commands).join("|")}\n`);
    return 2;
  }
  if (!commandName.startsWith("test")) {
    return (await runAll(() => steps(commandArgs))).status;
  }
  return runTests(() => steps(commandArgs));
}

/** Runs a test command so that its very last line is always the tally. */
async function runTests(steps) {
  const scratch = mkdtempSync(join(tmpdir(), "dt-test-"));
  env.DT_TALLY_FILE = join(scratch, "tally");
  // The tests start many processes that load the same modules.
  env.NODE_COMPILE_CACHE ??= join(scratch, "compile-cache");
  try {
    const { failed, status } = await runAll(steps);
    if (failed !== null) {
      process.stdout.write(`failed step: ${failed}\n`);
    }
    const tally = existsSync(env.DT_TALLY_FILE) ? readFileSync(env.DT_TALLY_FILE, "utf8") : "";
    const line = tally === "" ? "0 passed, 1 failed\n" : tally;
    process.stdout.write(line);
    return status;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

async function runAll(steps) {
  const install = await installWhenChanged();
  if (install !== 0) {
    return { failed: "install", status: install };
  }
  const problem = chooseNode(join(root, "node_modules"));
  if (problem !== null) {
    process.stderr.write(`dt: ${problem}\n`);
    return { failed: "install", status: 1 };
  }
  // An interrupted `npm pack` leaves relative imports in the build.
  restoreImports();
  for (const next of steps()) {
    if (stopSignal !== null) {
      return { failed: next.name, status: signalStatus(stopSignal) };
    }
    const status = await run(next.command, next.args);
    if (status !== 0) {
      return { failed: next.name, status };
    }
  }
  return { failed: null, status: 0 };
}

/** Installs when the lockfile or a manifest is not the one of the last install. */
async function installWhenChanged() {
  const want = manifestHash();
  if (existsSync(stampFile) && readFileSync(stampFile, "utf8") === want) {
    return 0;
  }
  const catalog = readFileSync(join(root, "pnpm-workspace.yaml"), "utf8");
  const [, version] = /^ {2}pnpm: (\d\S*)$/m.exec(catalog);
  const reporter = process.stdout.isTTY ? [] : ["--reporter=append-only", "--loglevel=error"];
  const status = await run("npx", [
    "-y",
    `pnpm@${version}`,
    "install",
    "--frozen-lockfile",
    // None is needed, and they would run on the pinned Node before it is known whether it runs here.
    "--ignore-scripts",
    ...reporter,
  ]);
  if (status === 0) {
    writeFileSync(stampFile, want);
  }
  return status;
}

function manifestHash() {
  const manifests = workspaces.map((workspace) => join(workspace, "package.json"));
  const files = ["package.json", "pnpm-lock.yaml", "pnpm-workspace.yaml", ...manifests];
  const hash = createHash("sha256");
  for (const file of files) {
    const path = join(root, file);
    hash.update(`${file}\0`).update(existsSync(path) ? readFileSync(path) : "");
  }
  return hash.digest("hex");
}

/** Resolves to the exit status when the child exits. This function never kills it. */
function run(command, commandArgs) {
  return new Promise((resolve) => {
    const child = spawn(command, commandArgs, { cwd: root, env, stdio: "inherit" });
    current = child;
    child.once("error", (error) => {
      current = null;
      process.stderr.write(`${command}: ${error.message}\n`);
      resolve(127);
    });
    child.once("exit", (code, signal) => {
      current = null;
      resolve(code ?? signalStatus(signal));
    });
  });
}

function signalStatus(signal) {
  return 128 + (constants.signals[signal] ?? 0);
}

/**
 * Passes a signal on to the running child and lets it take its time. One request to stop often arrives
 * twice, from the terminal and again from npm, so a repetition within a second is dropped. A terminal sends
 * SIGINT to the child as well, so there it is not passed on.
 */
function forward(signal) {
  stopSignal = signal;
  const now = performance.now();
  const last = lastSignalAt.get(signal) ?? -Infinity;
  lastSignalAt.set(signal, now);
  const fromTerminal = signal === "SIGINT" && process.stdin.isTTY === true;
  if (current !== null && !fromTerminal && now - last >= repeatedSignalMs) {
    current.kill(signal);
  }
}

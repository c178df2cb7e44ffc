import { execFileSync, spawn, spawnSync } from "node:child_process";
import {
  cpSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { expectServerWithAllPorts } from "./start-server.kit.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));

interface Manifest {
  readonly name: string;
  readonly exports: object;
  readonly dependencies: object;
}

interface TurboTask {
  readonly taskId: string;
  readonly command: string;
  readonly dependencies: readonly string[];
}

const env = { ...process.env, DT_TALLY_FILE: undefined, TURBO_HASH: undefined, NO_COLOR: "1" };
const checkout = join(scratchDirectory(afterAll), "checkout");
beforeAll(() => {
  copyCheckout(checkout);
  execFileSync(process.execPath, ["scripts/build.mjs"], { cwd: checkout });
});

test("the checkout's dt serves the console, etcd and Kafka", async () => {
  await expectServerWithAllPorts(join(root, "apps/cli/bin/dt.mjs"));
});

test("npm pack in a built checkout creates a working package and restores the build", async () => {
  const scratch = scratchDirectory();
  const pack = ["pack", "--pack-destination", scratch];
  const output = execFileSync("npm", pack, { cwd: checkout, encoding: "utf8", stdio: "pipe" });

  const project = join(scratch, "project");
  const installed = join(project, "node_modules", "dt");
  mkdirSync(installed, { recursive: true });
  const tarball = join(scratch, output.trim().split("\n").at(-1) ?? "");
  execFileSync("tar", ["-xzf", tarball, "-C", installed, "--strip-components=1"]);
  const { exports, dependencies } = readManifest(installed);
  for (const name of Object.keys(dependencies)) {
    const link = join(project, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, "node_modules", name), link);
  }

  expect(globSync("**/*.{test,kit}.*", { cwd: installed })).toEqual([]);
  const imports = Object.keys(exports).map((entry) => `import "${join("dt", entry)}";`);
  writeFileSync(join(project, "layers.mjs"), imports.join("\n"));
  execFileSync(process.execPath, ["layers.mjs"], { cwd: project });
  await expectServerWithAllPorts(join(installed, "apps/cli/bin/dt.mjs"));

  const read = (directory: string, file: string): string =>
    readFileSync(join(directory, file), "utf8");
  const built = globSync("packages/*/dist/{src,testing}/**/*.{js,d.ts}", { cwd: root });
  expect(built.filter((file) => read(checkout, file) !== read(root, file))).toEqual([]);
}, 600_000);

test("turbo builds, lints and tests every workspace after its dependencies", () => {
  const output = execFileSync(
    join(root, "node_modules/.bin/turbo"),
    ["--skip-infer", "run", "lint", "test", "test:unit", "test:system", "--dry=json"],
    { cwd: root, encoding: "utf8", env: { ...process.env, DO_NOT_TRACK: "1" }, maxBuffer: 1 << 26 },
  );
  const { tasks } = JSON.parse(output) as { tasks: readonly TurboTask[] };
  const find = (id: string): TurboTask | undefined => tasks.find(({ taskId }) => taskId === id);
  for (const directory of globSync(["packages/*", "apps/*", "tools"], { cwd: root })) {
    const { name } = readManifest(join(root, directory));
    for (const task of ["lint", "test", "test:unit", "test:system"]) {
      expect(find(`${name}#${task}`)).toMatchObject({
        command: expect.stringContaining(task === "lint" ? directory : "vitest run"),
        dependencies: expect.arrayContaining([`${name}#build`]),
      });
    }
  }
  expect(find("@dt/rpc#build")?.dependencies).toEqual([
    "@dt/codec#build",
    "@dt/rpc#gen",
    "@dt/test-kit#build",
  ]);
});

test.each(["test", "test:unit", "test:system"])(
  "a package's %s script runs its tests",
  (script) => {
    const args = ["--filter", "@dt/fiber", script];
    const output = execFileSync("pnpm", args, { cwd: checkout, env, encoding: "utf8" });
    expect(output.match(/^\S+(?= +\d+ passed +\d+ s)/gmu)).toEqual(["packages/fiber"]);
    expect(output).toMatch(/[1-9]\d* passed, 0 failed/u);
  },
);

describe("after an edit of the source", () => {
  const edit = (file: string, line: string): void => {
    const path = join(checkout, file);
    const original = readFileSync(path, "utf8");
    onTestFinished(() => writeFileSync(path, original));
    writeFileSync(path, original + line);
  };
  const VITEST = join(root, "node_modules/vitest/vitest.mjs");
  const THROW = 'throw new Error("the edit is seen");';

  test.each([
    ["runs the new code", THROW, "the edit is seen"],
    ["fails if the code does not compile", "export const a: 1 = 2;", "TS2322"],
  ])(
    "a system test %s",
    (_, line, message) => {
      edit("tools/src/layers/check-layers.ts", line);
      // The compiler alone would take this file for unchanged.
      utimesSync(join(checkout, "tools/src/layers/check-layers.ts"), 1, line.length);
      const args = [VITEST, "run", "tools/test/layers/cycles.test.ts"];
      const run = spawnSync(process.execPath, args, { cwd: checkout, env, encoding: "utf8" });
      expect(run.stdout + run.stderr).toContain(message);
      expect(run.stdout).toMatch(/^0 passed, 1 failed$/mu);
      expect(run.status).toBe(1);
    },
    600_000,
  );

  test("watch mode reruns a unit test of a dependent package", async () => {
    const args = [VITEST, "watch", "packages/raft/src/entry/entry.test.ts"];
    const vitest = spawn(process.execPath, args, { cwd: checkout, env });
    onTestFinished(() => void vitest.kill("SIGKILL"));
    let output = "";
    [vitest.stdout, vitest.stderr].forEach((pipe) => pipe.on("data", (text) => (output += text)));
    await expect.poll(() => output).toContain("Waiting for file changes");
    edit("packages/codec/src/index.ts", THROW);
    await expect.poll(() => output).toContain("the edit is seen");
  });
});

function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8")) as Manifest;
}

/** Copies this checkout with its build, because these tests change the build and other tests use it. Installed tools are shared. */
function copyCheckout(to: string): void {
  const modules = join(root, "node_modules");
  const options = { recursive: true, verbatimSymlinks: true, preserveTimestamps: true };
  const isCopied = (path: string): boolean =>
    path !== modules && ![".git", ".dt-data", ".turbo"].includes(basename(path));
  cpSync(root, to, { ...options, filter: isCopied });
  mkdirSync(join(to, "node_modules"));
  for (const name of readdirSync(modules)) {
    const [from, target] = [join(modules, name), join(to, "node_modules", name)];
    if (name === ".bin" || name === ".boot-stamp") {
      cpSync(from, target, options);
    } else if (name === ".pnpm" || !name.startsWith(".")) {
      symlinkSync(from, target);
    }
  }
}

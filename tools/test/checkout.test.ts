import { execFileSync } from "node:child_process";
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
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

test("the checkout's dt serves the console, etcd and Kafka", async () => {
  await expectServerWithAllPorts(join(root, "apps/cli/bin/dt.mjs"));
});

test("npm pack in a built checkout creates a working package and restores the build", async () => {
  const scratch = mkdtempSync(join(tmpdir(), "dt-checkout-"));
  onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
  const checkout = join(scratch, "checkout");
  copyCheckout(checkout);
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
    ["--skip-infer", "run", "lint", "test", "--dry=json"],
    { cwd: root, encoding: "utf8", env: { ...process.env, DO_NOT_TRACK: "1" }, maxBuffer: 1 << 26 },
  );
  const { tasks } = JSON.parse(output) as { tasks: readonly TurboTask[] };
  const find = (id: string): TurboTask | undefined => tasks.find(({ taskId }) => taskId === id);
  for (const directory of globSync(["packages/*", "apps/*", "tools"], { cwd: root })) {
    const { name } = readManifest(join(root, directory));
    for (const task of ["lint", "test:unit", "test:system"]) {
      expect(find(`${name}#${task}`)).toMatchObject({
        command: expect.stringContaining(directory),
        dependencies: [`${name}#build`],
      });
    }
  }
  expect(find("@dt/rpc#build")?.dependencies).toEqual([
    "@dt/codec#build",
    "@dt/rpc#gen",
    "@dt/test-kit#build",
  ]);
});

test.each(["test:unit", "test:system"])("a package's %s script selects tests", (script) => {
  const cwd = join(root, "packages/fiber");
  const env = { ...process.env, DT_TALLY_FILE: undefined };
  const output = execFileSync("npm", ["run", script], { cwd, env, encoding: "utf8" });
  expect(output).toMatch(/[1-9]\d* passed, 0 failed/u);
});

function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, "package.json"), "utf8")) as Manifest;
}

/** Copies this checkout with its build, because packing changes the build and other tests use it. Installed tools are shared. */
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

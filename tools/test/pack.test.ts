import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  appendFileSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePorts } from "@dt/raft/testing/internal";
import { afterAll, beforeAll, describe, test } from "vitest";
import { expectServerWithAllPorts } from "./start-server.kit.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const PACKAGES = readdirSync(join(root, "packages"));
const APPS = readdirSync(join(root, "apps"));

/** Holds each package, packed as for publishing and unpacked outside the workspace. */
let scratch = "";

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

beforeAll(() => {
  scratch = mkdtempSync(join(tmpdir(), "dt-pack-"));
  for (const name of [...PACKAGES, ...APPS]) {
    pack(name);
  }
}, 300_000);

afterAll(() => {
  rmSync(scratch, { recursive: true, force: true });
});

function pack(name: string): void {
  const directory = join(scratch, "packed", name);
  mkdirSync(directory, { recursive: true });
  execFileSync(join(root, "node_modules/.bin/pnpm"), ["pack", "--pack-destination", directory], {
    cwd: sourceOf(name),
    stdio: "pipe",
  });
  const [tarball = ""] = readdirSync(directory);
  const target = unpacked(name);
  mkdirSync(target, { recursive: true });
  execFileSync("tar", ["-xzf", join(directory, tarball), "-C", target, "--strip-components=1"]);
}

function sourceOf(name: string): string {
  return join(root, APPS.includes(name) ? "apps" : "packages", name);
}

/** As with pnpm, each package has its own node_modules, which it shares with links to its dependencies. */
function unpacked(name: string): string {
  return join(scratch, "packed", name, "node_modules", "@dt", name);
}

/**
 * Creates an empty project with these packages and their third-party dependencies. As with pnpm,
 * the project itself can import only the packages in `direct`.
 */
function project(
  title: string,
  names: readonly string[],
  direct: readonly string[] = names,
): string {
  const directory = join(scratch, title);
  mkdirSync(join(directory, "node_modules", "@dt"), { recursive: true });
  writeFileSync(join(directory, "package.json"), JSON.stringify({ type: "module" }));
  for (const name of direct) {
    const source = unpacked(name);
    symlinkSync(source, join(directory, "node_modules", "@dt", name));
  }
  for (const name of names) {
    const nodeModules = join(scratch, "packed", name, "node_modules");
    const { dependencies, optionalDependencies } = manifest(name);
    for (const [dependency, range] of Object.entries({
      ...dependencies,
      ...optionalDependencies,
    })) {
      const own = dependency.startsWith("@dt/") ? dependency.slice(4) : null;
      assert.ok(own === null || names.includes(own), `${name} needs ${dependency}`);
      assert.doesNotMatch(range, /workspace|catalog/, `${name} -> ${dependency}`);
      const target =
        own === null
          ? realpathSync(join(sourceOf(name), "node_modules", dependency))
          : unpacked(own);
      const destination = join(nodeModules, dependency);
      mkdirSync(dirname(destination), { recursive: true });
      symlinkIfMissing(target, destination);
    }
  }
  return directory;
}

function symlinkIfMissing(target: string, path: string): void {
  try {
    symlinkSync(target, path);
  } catch (error) {
    if (!(error instanceof Error && "code" in error && error.code === "EEXIST")) {
      throw error;
    }
  }
}

function manifest(name: string): Manifest {
  const path = join(unpacked(name), "package.json");
  return JSON.parse(readFileSync(path, "utf8")) as Manifest;
}

function run(directory: string, file: string, ...args: string[]): string {
  return execFileSync(process.execPath, [file, ...args], {
    cwd: directory,
    encoding: "utf8",
    timeout: 30_000,
  });
}

/** The example of a package's README. */
function readmeExample(name: string): string {
  const readme = readFileSync(join(unpacked(name), "README.md"), "utf8");
  const example = readme.slice(readme.indexOf("## Example"));
  const code = /```ts\n([\s\S]*?)```/.exec(example)?.[1];
  assert.ok(code, `the README of ${name} has an example`);
  return code;
}

describe("packed packages", () => {
  test("contain code, types, README and license, but no tests", () => {
    for (const name of PACKAGES) {
      const files = readdirSync(unpacked(name), {
        recursive: true,
        encoding: "utf8",
      });
      for (const wanted of [
        "package.json",
        "README.md",
        "CHANGELOG.md",
        "LICENSE",
        "dist/src/index.js",
      ]) {
        assert.ok(files.includes(wanted), `${name}: ${wanted}`);
      }
      const strange = files.filter((file) => /\.test\.|\.kit\.|tsbuildinfo|^test\b/.test(file));
      assert.deepEqual(strange, [], name);
    }
  });

  test("can be imported, and their dt serves the console, etcd and Kafka", async () => {
    const directory = project("server-user", [...PACKAGES, ...APPS]);
    const imports = [...PACKAGES, "mq/broker", "server"].map((name) => `import "@dt/${name}";`);
    writeFileSync(join(directory, "layers.js"), imports.join("\n"));
    run(directory, "layers.js");
    // `dt log` reads this file.
    assert.ok(existsSync(join(unpacked("raft"), "proto", "raft.proto")));
    await expectServerWithAllPorts(join(unpacked("cli"), "bin", "dt.mjs"));
  });

  test("the @dt/rpc example runs and type-checks with @dt/rpc as the only direct dependency", () => {
    const directory = project("rpc-user", ["codec", "rpc"], ["rpc"]);
    writeFileSync(join(directory, "example.ts"), readmeExample("rpc"));
    assert.equal(run(directory, "example.ts"), "hello world\n");
    mkdirSync(join(directory, "node_modules", "@types"));
    const types = realpathSync(join(root, "node_modules/@types/node"));
    symlinkSync(types, join(directory, "node_modules/@types/node"));
    // A library emits declarations, so the compiler must be able to name the types that it infers.
    appendFileSync(
      join(directory, "example.ts"),
      `import type { Handler } from "@dt/rpc";
      export const parts = (...[r]: Parameters<Handler>) =>
        [r, r.context, r.connection, r.connection.commands, r.connection.streams] as const;`,
    );
    const flags = [
      "--noEmit",
      "--declaration",
      "--strict",
      "--module",
      "nodenext",
      "--target",
      "es2023",
    ];
    execFileSync(join(root, "node_modules/.bin/tsc"), [...flags, "--types", "node", "example.ts"], {
      cwd: directory,
    });
  });

  test("every @dt/rpc example runs with only @dt/rpc and @dt/codec", () => {
    const directory = project("rpc-examples", ["codec", "rpc"]);
    cpSync(join(root, "packages/rpc/examples"), join(directory, "examples"), { recursive: true });
    for (const example of [
      "archive",
      "echo",
      "server-push",
      "chat",
      "custom-auth",
      "http-server",
    ]) {
      assert.notEqual(run(directory, `examples/${example}.ts`).trim(), "", example);
    }
  });

  test("the @dt/mq example runs twice on one directory with @dt/mq as the only direct dependency", () => {
    const names = ["codec", "fiber", "rpc", "raft", "raft-log-file", "kv", "cluster", "mq"];
    const directory = project("mq-user", names, ["mq"]);
    writeFileSync(join(directory, "example.ts"), readmeExample("mq"));
    assert.equal(run(directory, "example.ts"), "shipped one apple to anna\n");
    assert.equal(run(directory, "example.ts"), "shipped one apple to anna\n");
  });

  test("a durable counter on @dt/raft and @dt/raft-log-file keeps its data across runs", async () => {
    const directory = project("raft-user", ["codec", "fiber", "rpc", "raft", "raft-log-file"]);
    const example = join(root, "packages/raft-log-file/examples/durable-counter.ts");
    copyFileSync(example, join(directory, "counter.ts"));
    const args = ["./data", String((await freePorts(1))[0])] as const;
    assert.equal(run(directory, "counter.ts", ...args).trim(), "7");
    assert.equal(run(directory, "counter.ts", ...args).trim(), "14");
  });
});

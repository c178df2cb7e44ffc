import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { KNOWN_FEATURE_LEVEL } from "@dt/raft";

/** The parts of a package that come from the current build. */
const CURRENT = [
  "bin",
  "node_modules",
  "dist/src",
  "dist/bundle",
  "dist/testing",
  "dist/bench",
  "dist/examples",
  "dist/test/src/gen",
  "test/src/gen",
];

/**
 * Extracts a commit of the repository at `root` into `directory`, compiles its system tests, and links everything that they test to the
 * current build. Returns the compiled test files, relative to `directory`.
 */
export function checkOutTests(root: string, commit: string, directory: string): string[] {
  const archive = join(directory, "release.tar");
  execFileSync("git", ["archive", "--output", archive, commit], { cwd: root });
  execFileSync("tar", ["-xf", archive], { cwd: directory });
  symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
  // The history checkers.
  symlinkSync(join(root, "tools", "dist"), join(directory, "tools", "dist"));
  if (existsSync(join(directory, "test-kit"))) {
    for (const part of ["test-kit/dist", "test-kit/node_modules"]) {
      symlinkSync(join(root, part), join(directory, part));
    }
  }
  const packages = ["apps", "packages"].flatMap((group) =>
    readdirSync(join(directory, group)).map((name) => join(group, name)),
  );
  return packages.flatMap((name) => {
    const there = join(directory, name);
    mkdirSync(join(there, "dist"));
    const tests = existsSync(join(there, "test")) ? compileTests(root, there) : [];
    tests.forEach((file) => awaitCurrentLevel(file));
    for (const part of CURRENT.filter((each) => existsSync(join(root, name, each)))) {
      rmSync(join(there, part), { recursive: true, force: true });
      mkdirSync(dirname(join(there, part)), { recursive: true });
      symlinkSync(join(root, name, part), join(there, part));
    }
    return tests.map((file) => relative(directory, file));
  });
}

/** The setup of some tests waits until a new group has the highest feature level of their release. A new group now skips that level. */
function awaitCurrentLevel(file: string): void {
  const level = /(?<=\.toBe\(options\.maxLevel \?\? )\d+/gu;
  writeFileSync(file, readFileSync(file, "utf8").replaceAll(level, String(KNOWN_FEATURE_LEVEL)));
}

/** Only strips the types, because the tests were written against the types of their release. */
function compileTests(root: string, directory: string): string[] {
  const compilerOptions = {
    rootDir: ".",
    outDir: "dist",
    noCheck: true,
    noResolve: true,
    composite: false,
    declaration: false,
    declarationMap: false,
    types: [],
  };
  const project = join(directory, "tsconfig.json");
  writeFileSync(
    project,
    JSON.stringify({ extends: "../../tsconfig.base.json", compilerOptions, include: ["test"] }),
  );
  execFileSync(join(root, "node_modules", ".bin", "tsc"), ["-p", project], { stdio: "inherit" });
  const output = join(directory, "dist", "test");
  return readdirSync(output, { recursive: true, encoding: "utf8" })
    .filter((file) => /(?<!\.memory)\.test\.js$/u.test(file))
    .map((file) => join(output, file));
}

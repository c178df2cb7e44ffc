import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, realpathSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect } from "vitest";

export const run = promisify(execFile);
const root = fileURLToPath(new URL("../../../../../", import.meta.url));
const packages = join(root, "packages");
/** The executables of this repository's dependencies. */
export const BIN: string = join(root, "node_modules", ".bin");
const pnpm = join(BIN, "pnpm");

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
}

/** Installs the packed package and its external dependencies in npm's layout. Returns all its dependencies. */
export async function install(name: string, directory: string): Promise<string[]> {
  const modules = join(directory, "node_modules");
  const target = join(modules, "@dt", name);
  const packed = join(directory, name);
  mkdirSync(target, { recursive: true });
  mkdirSync(packed);
  await run(pnpm, ["pack", "--pack-destination", packed], { cwd: join(packages, name) });
  const [tarball] = readdirSync(packed);
  await run("tar", ["-xzf", join(packed, tarball ?? ""), "-C", target, "--strip-components=1"]);
  const manifest = JSON.parse(readFileSync(join(target, "package.json"), "utf8")) as Manifest;
  const dependencies = manifest.dependencies ?? {};
  for (const [dependency, version] of Object.entries(dependencies)) {
    expect([dependency, version]).toEqual([dependency, expect.stringMatching(/^\^?\d/)]);
    if (!dependency.startsWith("@dt/")) {
      const source = join(packages, name, "node_modules", dependency);
      const destination = join(modules, dependency);
      mkdirSync(dirname(destination), { recursive: true });
      symlinkSync(realpathSync(source), destination);
    }
  }
  return Object.keys(dependencies);
}

/** Installs one of this repository's npm dependencies in npm's layout. `owner` is a package that depends on it. */
export function installOther(name: string, directory: string, owner?: string): void {
  const modules = join(root, "node_modules");
  const source =
    owner === undefined
      ? join(modules, name)
      : join(realpathSync(join(packages, "codec", "node_modules", owner)), "..", name);
  const target = join(directory, "node_modules", name);
  mkdirSync(dirname(target), { recursive: true });
  symlinkSync(realpathSync(source), target);
}

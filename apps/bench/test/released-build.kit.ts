import { execFile } from "node:child_process";
import { cpSync, existsSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const runFile = promisify(execFile);
const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const TOOLS = join(ROOT, "node_modules", ".bin");

/**
 * Builds the CLI and server of a released commit in `directory`. It reuses the installed tools and packages, so it
 * takes only seconds. Resolves with the path of `dt.mjs`, or null if the repository does not have the commit.
 */
export async function buildReleased(commit: string, directory: string): Promise<string | null> {
  try {
    await runFile("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: ROOT });
  } catch {
    return null;
  }
  await runFile("git", ["clone", "--quiet", "--shared", "--no-checkout", ROOT, directory]);
  await runFile("git", ["checkout", "--quiet", "--detach", commit], { cwd: directory });
  symlinkSync(join(ROOT, "node_modules"), join(directory, "node_modules"));
  for (const group of ["packages", "apps"]) {
    for (const name of readdirSync(join(directory, group))) {
      const there = join(directory, group, name);
      const links = join(ROOT, group, name, "node_modules");
      cpSync(links, join(there, "node_modules"), { recursive: true, verbatimSymlinks: true });
      if (existsSync(join(there, "proto"))) {
        const generator = join(directory, "tools", "gen", "generate.mjs");
        await runFile(process.execPath, [generator], { cwd: there });
      }
      await stripTypes(there);
    }
  }
  // The releases with a console start from bundles, which load in a quarter of the time.
  if (existsSync(join(directory, "apps", "console"))) {
    const options = { cwd: directory };
    await runFile(join(TOOLS, "vite"), ["build", "apps/console"], options);
    await runFile(process.execPath, ["scripts/bundle.mjs", "apps/cli", "apps/server"], options);
  }
  return join(directory, "apps", "cli", "bin", "dt.mjs");
}

/** Compiles a workspace without its tests and declarations. */
async function stripTypes(workspace: string): Promise<void> {
  const project = join(workspace, "tsconfig.strip.json");
  const off = { composite: false, declaration: false, declarationMap: false, sourceMap: false };
  const config = {
    extends: "./tsconfig.json",
    compilerOptions: { ...off, incremental: true, noCheck: true, noResolve: true, types: [] },
    include: ["src", "testing"],
    exclude: ["**/*.test.*"],
  };
  writeFileSync(project, JSON.stringify(config));
  await runFile(join(TOOLS, "tsc"), ["-p", project]);
}

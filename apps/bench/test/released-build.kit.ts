import { execFile } from "node:child_process";
import { cpSync, existsSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export const RELEASES: readonly string[] = ["bdf1e77", "a21dfb20", "2cc2ba62", "b04252e8"];

const runFile = promisify(execFile);
const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));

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
    }
  }
  // The dependencies of the release's tests are not installed, so skip type checking.
  const compiler = join(ROOT, "node_modules", ".bin", "tsc");
  await runFile(compiler, ["-b", "--noCheck", join("apps", "cli")], { cwd: directory });
  return join(directory, "apps", "cli", "bin", "dt.mjs");
}

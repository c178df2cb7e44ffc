import { execFile } from "node:child_process";
import { cpSync, existsSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export const RELEASES: readonly string[] = ["bdf1e77", "a21dfb20"];

const runFile = promisify(execFile);
const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));

/**
 * Builds the command line of a released commit, and with it its server, in `directory`. It takes the tools and packages that are
 * installed here, which makes it a matter of seconds. Resolves with its `dt.mjs`, or null where the repository does not have
 * the commit.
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
  // What it needs of its own tests is not there, nor wanted.
  const compiler = join(ROOT, "node_modules", ".bin", "tsc");
  await runFile(compiler, ["-b", "--noCheck", join("apps", "cli")], { cwd: directory });
  return join(directory, "apps", "cli", "bin", "dt.mjs");
}

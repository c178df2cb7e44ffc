import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { MissingError, printProgress } from "../harness/workload.ts";

const runFile = promisify(execFile);

export interface OtherBuild {
  /** The full hash. */
  readonly commit: string;
  /** The path of the build's dt.mjs. */
  readonly program: string;
}

/** Builds another commit of this repository in a cache directory, and reuses that build later. */
export async function buildOther(revision: string): Promise<OtherBuild> {
  const root = await git(fileURLToPath(new URL(".", import.meta.url)), [
    "rev-parse",
    "--show-toplevel",
  ]);
  const commit = await git(root, [
    "rev-parse",
    "--verify",
    "--end-of-options",
    `${revision}^{commit}`,
  ]);
  const builds = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "dt-bench");
  const directory = join(builds, commit);
  const program = join(directory, "apps", "cli", "bin", "dt.mjs");
  if (!existsSync(program)) {
    printProgress(`building ${commit.slice(0, 12)}`);
    const unfinished = `${directory}.${process.pid}`;
    await mkdir(builds, { recursive: true });
    try {
      await git(root, ["clone", "--quiet", "--shared", "--no-checkout", root, unfinished]);
      await git(unfinished, ["checkout", "--quiet", "--detach", commit]);
      await runBuildStep("npm", ["run", "build"], unfinished);
      await rename(unfinished, directory);
    } finally {
      await rm(unfinished, { recursive: true, force: true });
    }
  }
  return { commit, program };
}

async function git(cwd: string, args: readonly string[]): Promise<string> {
  return (await runBuildStep("git", args, cwd)).trim();
}

/** Resolves with the output of a command. Rejects with a `MissingError`. */
export async function runBuildStep(
  command: string,
  args: readonly string[],
  cwd: string,
): Promise<string> {
  try {
    const { stdout } = await runFile(command, [...args], { cwd, maxBuffer: 1 << 26 });
    return stdout;
  } catch (cause) {
    const { stderr = "", stdout = "" } = cause as { stderr?: string; stdout?: string };
    const said = (stderr.trim() || stdout.trim()).split("\n").slice(-10).join("\n");
    throw new MissingError(`${command} ${args.join(" ")} in ${cwd}: ${said}`, { cause });
  }
}

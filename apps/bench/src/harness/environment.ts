import { execFileSync } from "node:child_process";
import { cpus, release, totalmem, type } from "node:os";
import { fileURLToPath } from "node:url";

/** The environment of a measurement. */
export interface Environment {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryGiB: number;
  readonly node: string;
  readonly os: string;
  /** The durability of an acknowledged write: "fsync", "os" or "none". */
  readonly fsync: string;
  /** The measured commit, followed by "+" if the work tree has changes. Empty if unknown. */
  readonly commit: string;
  readonly date: string;
}

export function describeEnvironment(fsync: string): Environment {
  const processors = cpus();
  return {
    cpu: processors[0]?.model.trim() ?? "unknown",
    cores: processors.length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    node: process.version,
    os: `${type()} ${release()}`,
    fsync,
    commit: revision(),
    date: new Date().toISOString().slice(0, 10),
  };
}

function revision(): string {
  try {
    return git("rev-parse", "--short", "HEAD") + (git("status", "--porcelain") === "" ? "" : "+");
  } catch {
    // Not in a checkout, or git is not installed.
    return "";
  }
}

function git(...args: string[]): string {
  const cwd = fileURLToPath(new URL(".", import.meta.url));
  return execFileSync("git", args, {
    cwd,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "ignore"],
  }).trim();
}

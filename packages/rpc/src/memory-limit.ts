// An entry point of its own, because a server needs it before the rest of its code loads.
import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { join } from "node:path";

/** The memory that this process may use: the lowest limit of its cgroup and of those above it, or else the machine's memory. */
export function memoryLimitBytes(): number {
  return Math.min(ownLimitBytes(), cgroupLimitBytes("/"));
}

/** The limit that Node knows, and by which V8 sizes its heap. It ignores parent cgroups, such as a systemd slice or a pod. */
export function ownLimitBytes(): number {
  return Math.min(process.constrainedMemory() || Infinity, totalmem());
}

/** Infinity if no cgroup sets a limit. `root` is the directory that has `proc` and `sys`. */
export function cgroupLimitBytes(root: string): number {
  const limits = read(join(root, "proc/self/cgroup"))
    .split("\n")
    .flatMap(limitFilesOf)
    .map((file) => Number(read(join(root, "sys/fs/cgroup", file))))
    // A file without a limit says "max".
    .filter((bytes) => bytes > 0);
  return Math.min(...limits);
}

/** The files that can limit the cgroup in one line of /proc/self/cgroup. A container may see only some of them. */
function limitFilesOf(line: string): string[] {
  const [, controllers, path = ""] = /^\d+:([^:]*):(.*)$/u.exec(line) ?? [];
  const names = path.split("/").filter((name) => name !== "");
  // The cgroup is outside this namespace, so the visible ones do not limit it.
  if (names.includes("..")) {
    return [];
  }
  const levels = ["", ...names.map((_, at) => names.slice(0, at + 1).join("/"))];
  if (controllers === "") {
    return levels.flatMap((level) => [join(level, "memory.max"), join(level, "memory.high")]);
  }
  return controllers?.split(",").includes("memory") === true
    ? levels.map((level) => join(controllers, level, "memory.limit_in_bytes"))
    : [];
}

/** Empty if the system lacks the file, or hides it from this process. */
function read(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

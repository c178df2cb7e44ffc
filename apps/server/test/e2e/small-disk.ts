import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, statfsSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";

/** Mounts a small file system until the test ends. Returns null if this user cannot create or mount one. */
export function mountSmallDisk(kind: "tmpfs" | "btrfs", bytes: number): string | null {
  const directory = scratchDirectory();
  const quiet = { stdio: "ignore" } as const;
  try {
    if (kind === "tmpfs") {
      const options = ["-t", "tmpfs", "-o", `size=${bytes}`, "tmpfs", directory];
      execFileSync("mount", options, quiet);
    } else {
      const image = join(scratchDirectory(), "image");
      writeFileSync(image, "");
      truncateSync(image, bytes);
      execFileSync("mkfs.btrfs", ["--quiet", image], quiet);
      execFileSync("mount", ["-o", "loop", image, directory], quiet);
    }
  } catch {
    // The program is missing, the user is not root, or the container forbids mounts.
    return null;
  }
  onTestFinished(() => void execFileSync("umount", ["-l", directory]));
  return directory;
}

/** Fills a disk until at most `leftBytes` are free. */
export function fillDisk(directory: string, leftBytes: number): void {
  mkdirSync(directory);
  const { bavail, bsize } = statfsSync(directory);
  const chunk = Buffer.alloc(1 << 20, 1);
  for (let left = bavail * bsize; left > leftBytes; left -= chunk.length) {
    appendFileSync(join(directory, "file"), chunk);
  }
}

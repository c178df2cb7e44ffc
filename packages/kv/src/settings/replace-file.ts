import { randomBytes } from "node:crypto";
import type { Stats } from "node:fs";
import { open, rename, rm, stat, type FileHandle } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorCodeOf, ignore } from "@dt/codec/internal";

/** The file is a mount point, or its directory is read-only. */
const NOT_REPLACEABLE = new Set(["EBUSY", "EXDEV", "EACCES", "EPERM", "EROFS"]);

/**
 * Replaces a file atomically, and keeps its owner and group as far as this process may set them. A file that cannot be
 * replaced, such as a bind mount, is overwritten in place, and a reader may then see part of the content.
 */
export async function replaceFile(path: string, content: Buffer, mode: number): Promise<void> {
  const old = await stat(path).catch(() => null);
  // The name is hidden from programs that load a whole directory.
  const next = join(dirname(path), `.${basename(path)}.${randomBytes(6).toString("hex")}`);
  try {
    await write(next, "wx", content, async (file) => {
      await keepOwner(file, old);
      await file.chmod(mode);
    });
    await rename(next, path);
  } catch (error) {
    // The cleanup can fail for the same reason.
    await rm(next, { force: true }).catch(ignore);
    if (old === null || !NOT_REPLACEABLE.has(String(errorCodeOf(error)))) {
      throw error;
    }
    await write(path, "r+", content, (file) => file.chmod(mode).catch(unlessForbidden));
  }
}

async function write(
  path: string,
  flags: string,
  content: Buffer,
  prepare: (file: FileHandle) => Promise<void>,
): Promise<void> {
  const file = await open(path, flags, 0o600);
  try {
    await prepare(file);
    await file.writeFile(content);
    await file.truncate(content.length);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Only root can give a file away, but any user can choose among its own groups. */
async function keepOwner(file: FileHandle, old: Stats | null): Promise<void> {
  if (old !== null) {
    await file.chown(-1, old.gid).catch(unlessForbidden);
    await file.chown(old.uid, -1).catch(unlessForbidden);
  }
}

/** EINVAL is an owner outside the user namespace. */
function unlessForbidden(error: unknown): void {
  if (!["EPERM", "EINVAL", "ENOTSUP", "ENOSYS"].includes(String(errorCodeOf(error)))) {
    throw error;
  }
}

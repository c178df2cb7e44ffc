import * as fs from "node:fs/promises";
import { join } from "node:path";

/** What a node makes in its data directory, and what systems put there. */
const OWN_NAME =
  /^(identity|peers|LOCK|journal-(0|1|life)|bundles(-life)?|[1-9]\d*|.*\.(tmp|broken)|lost\+found)$/;
const OTHERS = 0o077;

/**
 * Takes the rights of all other users from what a node has in its data directory, and from the directory itself unless it
 * holds other things, too: earlier programs made all of it readable for everybody. What belongs to another user stays as
 * it is.
 */
export async function closeToOthers(directory: string): Promise<void> {
  const names = await fs.readdir(directory);
  const own = names.filter((name) => OWN_NAME.test(name));
  await Promise.all(own.map((name) => closePath(join(directory, name))));
  if (own.length === names.length) {
    await closePath(directory);
  }
}

async function closePath(path: string): Promise<void> {
  try {
    const { mode } = await fs.lstat(path);
    if ((mode & OTHERS) !== 0) {
      await fs.chmod(path, mode & 0o7700);
    }
  } catch {
    // Not this user's, gone by now, or on a file system without rights.
  }
}

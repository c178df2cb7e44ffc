import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

/** The portable limit of a Unix socket address: 104 bytes on macOS, including the terminating zero. */
const MAX_ADDRESS_BYTES = 103;

/** An alternative path to a directory that is short enough for socket addresses. */
export interface ShortPath {
  readonly path: string;
  /** Sockets that are already bound or connected are not affected. */
  close(): Promise<void>;
}

/**
 * Returns a path to `directory` that leaves room for socket names of `nameBytes`. It is the directory's own path, a
 * path through an open descriptor on Linux, or a symbolic link in the temporary directory elsewhere. The sockets are
 * always in the directory itself, so processes that use different paths still find each other.
 */
export async function shortPathOf(
  directory: string,
  nameBytes: number,
  platform: NodeJS.Platform = process.platform,
): Promise<ShortPath> {
  const whole = resolve(directory);
  if (Buffer.byteLength(whole) + 1 + nameBytes <= MAX_ADDRESS_BYTES) {
    return { path: whole, close: () => Promise.resolve() };
  }
  if (platform === "linux") {
    const handle = await fs.open(whole, constants.O_RDONLY | constants.O_DIRECTORY);
    return { path: `/proc/self/fd/${handle.fd}`, close: () => handle.close() };
  }
  return linkTo(whole, [tmpdir(), "/tmp"], nameBytes);
}

async function linkTo(
  directory: string,
  [base, ...others]: readonly string[],
  nameBytes: number,
): Promise<ShortPath> {
  if (base === undefined) {
    throw new Error(
      "the path is too long for a Unix socket, and no temporary directory is short enough for a link to it",
    );
  }
  // Only this user can access the directory, so nobody else can redirect the link.
  const holder = await fs.mkdtemp(join(base, "dt-")).catch(() => null);
  if (holder === null) {
    return linkTo(directory, others, nameBytes);
  }
  const path = join(holder, "d");
  const close = (): Promise<void> => fs.rm(holder, { recursive: true, force: true });
  if (Buffer.byteLength(path) + 1 + nameBytes > MAX_ADDRESS_BYTES) {
    await close();
    return linkTo(directory, others, nameBytes);
  }
  await fs.symlink(directory, path);
  return { path, close };
}

import { constants } from "node:fs";
import * as fs from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

/** What the address of a unix socket may have on every system: 104 bytes on macOS, with a zero at its end. */
const MAX_ADDRESS_BYTES = 103;

/** Another path of a directory, short enough for the addresses of sockets in it. */
export interface ShortPath {
  readonly path: string;
  /** What has been bound or connected by then stays so. */
  close(): Promise<void>;
}

/**
 * Finds a path for a directory in which sockets get names of so many bytes: its own, on Linux that of an open descriptor,
 * elsewhere a symbolic link in the directory for temporary files. The sockets are in the directory itself in any case, so
 * that processes which reach it in different ways see each other.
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
    throw new Error("its path is too long for a socket, and there is no shorter one for a link");
  }
  // Only this user may enter it: nobody else can make the link lead elsewhere.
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

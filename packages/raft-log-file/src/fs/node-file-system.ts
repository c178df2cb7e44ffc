// Hot path: per flush. Uses callbacks, because a promise per call adds an eighth to a third to the latency.
import * as fs from "node:fs";
import { constants } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { errorCodeOf, settled, unlessMissing } from "@dt/codec/internal";
import type { Done, FileSystem, OpenMode, StoredFile, Transferred } from "./file-system.ts";
import { isOutOfFiles } from "../log-error.ts";
import { runInBackground, watchThreadPool } from "./thread-pool.ts";

const FLAGS: Readonly<Record<Exclude<OpenMode, "durable">, number>> = {
  read: constants.O_RDONLY,
  write: constants.O_RDWR,
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
};

/** The local file system. */
export const nodeFileSystem: FileSystem = {
  open: async (path, mode) =>
    mode === "durable"
      ? openDurable(path, process.platform)
      : new NodeFile(
          await (mode === "read"
            ? whenFilesAreFree(() => openDescriptor(path, FLAGS.read))
            : openDescriptor(path, FLAGS[mode])),
        ),

  async makeDirectory(path) {
    try {
      await fs.promises.mkdir(path, 0o700);
      return true;
    } catch (error) {
      if (errorCodeOf(error) === "EEXIST") {
        return false;
      }
      throw error;
    }
  },

  list: (path) => fs.promises.readdir(path),
  rename: (from, to) => fs.promises.rename(from, to),
  remove: (path) => fs.promises.unlink(path),
  removeDirectory: (path) => fs.promises.rmdir(path),

  freeBytes: async (path) => (await diskSpace(path)).freeBytes,
  diskSpace,
  diskUsage,

  syncDirectory: (path) => syncDirectory(path, false),
};

export async function syncDirectory(path: string, isBackground: boolean): Promise<void> {
  const directory = await whenFilesAreFree(() =>
    fs.promises.open(path, constants.O_RDONLY | constants.O_DIRECTORY),
  );
  try {
    await (isBackground ? runInBackground(() => directory.sync(), true) : directory.sync());
  } finally {
    await directory.close();
  }
}

async function diskSpace(path: string): Promise<{ freeBytes: number; sizeBytes: number }> {
  const { bsize, bavail, blocks } = await fs.promises.statfs(path);
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
}

const BLOCK_BYTES = 512;

/** Files that disappear meanwhile count as 0. */
async function diskUsage(path: string): Promise<number> {
  const found = await unlessMissing(() => fs.promises.lstat(path));
  const names =
    found?.isDirectory() === true ? await unlessMissing(() => fs.promises.readdir(path)) : null;
  let bytes = (found?.blocks ?? 0) * BLOCK_BYTES;
  // One at a time, because log writes share the thread pool.
  for (const name of names ?? []) {
    bytes += await diskUsage(join(path, name));
  }
  return bytes;
}

const FILES_RETRY_MS = 100;
const FILES_RETRIES = 300;

/**
 * Retries for up to 30 seconds while file descriptors are exhausted. For operations that cannot be rejected and
 * retried later, such as reading entries to apply or syncing a directory that has already changed.
 */
async function whenFilesAreFree<T>(open: () => Promise<T>): Promise<T> {
  for (let retries = 0; ; retries++) {
    try {
      return await open();
    } catch (error) {
      if (!isOutOfFiles(error) || retries === FILES_RETRIES) {
        throw error;
      }
      await setTimeout(FILES_RETRY_MS);
    }
  }
}

class NodeFile implements StoredFile {
  readonly #descriptor: number;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  read(into: Buffer, start: number, end: number, position: number, done: Transferred): void {
    fs.read(this.#descriptor, into, start, end - start, position, done);
  }

  write(from: Buffer, start: number, end: number, position: number, done: Transferred): void {
    watchThreadPool();
    fs.write(this.#descriptor, from, start, end - start, position, done);
  }

  writev(buffers: readonly Buffer[], position: number, done: Transferred): void {
    watchThreadPool();
    fs.writev(this.#descriptor, buffers, position, done);
  }

  sync(done: Done): void {
    fs.fdatasync(this.#descriptor, done);
  }

  truncate(bytes: number, done: Done): void {
    fs.ftruncate(this.#descriptor, bytes, done);
  }

  async size(): Promise<number> {
    return (await settled<fs.Stats>((done) => fs.fstat(this.#descriptor, done))).size;
  }

  async fileNumber(): Promise<bigint> {
    const stats = await settled<fs.BigIntStats>((done) =>
      fs.fstat(this.#descriptor, { bigint: true }, done),
    );
    return stats.ino;
  }

  close(): Promise<void> {
    return settled((done) => fs.close(this.#descriptor, done));
  }
}

/** Writes and then syncs, on platforms where one call cannot do both. */
class SyncedFile extends NodeFile {
  override write(
    from: Buffer,
    start: number,
    end: number,
    position: number,
    done: Transferred,
  ): void {
    super.write(from, start, end, position, this.#thenSync(done));
  }

  override writev(buffers: readonly Buffer[], position: number, done: Transferred): void {
    super.writev(buffers, position, this.#thenSync(done));
  }

  #thenSync(done: Transferred): Transferred {
    return (error, bytes) => {
      if (error === null) {
        this.sync((syncError) => done(syncError, bytes));
      } else {
        done(error, bytes);
      }
    };
  }
}

/**
 * Opens a file in `durable` mode. O_DSYNC is used only on Linux. On macOS it leaves data in the
 * drive's cache, unlike libuv's fdatasync, and Windows has no such flag.
 */
export async function openDurable(path: string, platform: NodeJS.Platform): Promise<StoredFile> {
  return platform === "linux"
    ? new NodeFile(await openDescriptor(path, constants.O_RDWR | constants.O_DSYNC))
    : new SyncedFile(await openDescriptor(path, constants.O_RDWR));
}

function openDescriptor(path: string, flags: number): Promise<number> {
  return settled((done) => fs.open(path, flags, 0o600, done));
}

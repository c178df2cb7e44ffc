import { basename, dirname, join } from "node:path";
import { errorCodeOf, settled, unlessMissing } from "@dt/codec/internal";
import type { Done, FileSystem, OpenMode, StoredFile } from "./file-system.ts";
import { failIo } from "../log-error.ts";

/** Writes all of `[start, end)` of `from`, continuing after short writes. */
export function writeAll(
  file: StoredFile,
  from: Buffer,
  start: number,
  end: number,
  position: number,
  done: Done,
): void {
  file.write(from, start, end, position, (error, bytes) => {
    if (error !== null) {
      done(error);
    } else if (bytes === end - start) {
      done(null);
    } else if (bytes === 0) {
      done(new Error("the file system wrote 0 bytes"));
    } else {
      writeAll(file, from, start + bytes, end, position + bytes, done);
    }
  });
}

/** Like `writeAll`, for several consecutive buffers. */
export function writevAll(
  file: StoredFile,
  buffers: readonly Buffer[],
  position: number,
  done: Done,
): void {
  const total = buffers.reduce((sum, buffer) => sum + buffer.length, 0);
  file.writev(buffers, position, (error, bytes) => {
    if (error !== null) {
      done(error);
    } else if (bytes === total) {
      done(null);
    } else if (bytes === 0) {
      done(new Error("the file system wrote 0 bytes"));
    } else {
      writevAll(file, dropBytes(buffers, bytes), position + bytes, done);
    }
  });
}

function dropBytes(buffers: readonly Buffer[], bytes: number): Buffer[] {
  const rest: Buffer[] = [];
  let skip = bytes;
  for (const buffer of buffers) {
    if (skip < buffer.length) {
      rest.push(buffer.subarray(skip));
    }
    skip = Math.max(0, skip - buffer.length);
  }
  return rest;
}

/** Fills `[start, end)` of `into`, stopping at the end of the file. Resolves to the number of bytes read. */
export function readInto(
  file: Pick<StoredFile, "read">,
  into: Buffer,
  start: number,
  end: number,
  position: number,
): Promise<number> {
  return new Promise((resolve, reject) => {
    let at = start;
    const next = (): void => {
      file.read(into, at, end, position + (at - start), (error, bytes) => {
        if (error !== null) {
          reject(error);
          return;
        }
        at += bytes;
        if (bytes === 0 || at === end) {
          resolve(at - start);
        } else {
          next();
        }
      });
    };
    next();
  });
}

/** Reads the whole contents of a small file. */
export async function readToEnd(file: StoredFile): Promise<Buffer> {
  const bytes = Buffer.alloc(await file.size());
  return bytes.subarray(0, await readInto(file, bytes, 0, bytes.length, 0));
}

export function writeFrom(
  file: StoredFile,
  from: Buffer,
  start: number,
  end: number,
  position: number,
): Promise<void> {
  return settled((done) => writeAll(file, from, start, end, position, done));
}

export function syncFile(file: Pick<StoredFile, "sync">): Promise<void> {
  return settled((done) => file.sync(done));
}

/** Creates a file atomically through a temporary name. Its directory entry is durable after the next directory sync. */
export async function createWhole(
  fileSystem: FileSystem,
  path: string,
  content: Buffer,
): Promise<StoredFile> {
  const temporary = `${path}.tmp`;
  await removeIfThere(fileSystem, temporary);
  const file = await fileSystem.open(temporary, "create");
  try {
    await writeFrom(file, content, 0, content.length, 0);
    await syncFile(file);
    await fileSystem.rename(temporary, path);
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Like `createWhole`, but also closes the file and syncs the directory. */
export async function writeSmallFile(
  fileSystem: FileSystem,
  directory: string,
  name: string,
  content: Buffer,
): Promise<void> {
  const file = await createWhole(fileSystem, join(directory, name), content);
  await file.close();
  await fileSystem.syncDirectory(directory);
}

/** Reads a whole file. Returns null if it is missing. */
export async function readSmallFile(fileSystem: FileSystem, path: string): Promise<Buffer | null> {
  return unlessMissing(async () => {
    const file = await fileSystem.open(path, "read");
    try {
      const content = Buffer.alloc(await file.size());
      await readInto(file, content, 0, content.length, 0).catch(failIo(path, "read"));
      return content;
    } finally {
      await file.close();
    }
  });
}

/** Reads a small text file. Returns null if it is missing. Rejects with the system error. */
export async function readText(fileSystem: FileSystem, path: string): Promise<string | null> {
  return (await unlessMissing(() => withFile(fileSystem, path, readToEnd)))?.toString() ?? null;
}

/** Replaces a text file atomically and durably. */
export function writeText(fileSystem: FileSystem, path: string, text: string): Promise<void> {
  return writeSmallFile(fileSystem, dirname(path), basename(path), Buffer.from(text));
}

/** Opens a file for the duration of `use`. */
export async function withFile<T>(
  fileSystem: FileSystem,
  path: string,
  use: (file: StoredFile) => Promise<T>,
  mode: OpenMode = "read",
): Promise<T> {
  const file = await fileSystem.open(path, mode);
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

/** Creates a file, lets `fill` write it, then syncs and closes it. */
export function createSynced(
  fileSystem: FileSystem,
  path: string,
  fill: (file: StoredFile) => Promise<unknown>,
): Promise<void> {
  return withFile(fileSystem, path, (file) => fill(file).then(() => syncFile(file)), "create");
}

/** Runs all steps in order, even if some fail, and throws the first error. */
export async function closeAll(steps: readonly (() => Promise<void>)[]): Promise<void> {
  const failures: unknown[] = [];
  for (const step of steps) {
    try {
      await step();
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) {
    throw failures[0];
  }
}

export async function removeIfThere(fileSystem: FileSystem, path: string): Promise<void> {
  await unlessMissing(() => fileSystem.remove(path));
}

/** Like `rm -rf`: it removes a symbolic link and not its target. Returns whether the path existed. */
export async function removeTree(fileSystem: FileSystem, path: string): Promise<boolean> {
  try {
    return (await unlessMissing(() => fileSystem.remove(path))) !== null;
  } catch (error) {
    // `list` follows links, and EPERM can mean a directory or a protected link. Only a directory is "not empty".
    await fileSystem.removeDirectory(path).catch(async (failure: unknown) => {
      const code = errorCodeOf(failure);
      if (code !== "ENOTEMPTY" && code !== "EEXIST") {
        throw code === "ENOTDIR" ? error : failure;
      }
      for (const name of await fileSystem.list(path)) {
        await removeTree(fileSystem, join(path, name));
      }
      await fileSystem.removeDirectory(path);
    });
    return true;
  }
}

export function isZero(bytes: Buffer): boolean {
  return (
    bytes.length === 0 || (bytes[0] === 0 && bytes.compare(bytes, 0, bytes.length - 1, 1) === 0)
  );
}

/** Opens a file for reading; null if it is missing. Throws DT_LOG_IO. */
export function openToRead(fileSystem: FileSystem, path: string): Promise<StoredFile | null> {
  return unlessMissing(() => fileSystem.open(path, "read")).catch(failIo(path, "open"));
}

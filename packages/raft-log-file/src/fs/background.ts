// File operations other than flushes and reads of entries. Only the local file system is limited, because another may not use the thread pool.
import { settled } from "@dt/codec/internal";
import type { FileSystem, StoredFile, Transferred } from "./file-system.ts";
import { nodeFileSystem, syncDirectory } from "./node-file-system.ts";
import { runInBackground } from "./thread-pool.ts";

const BACKGROUND: FileSystem = {
  ...nodeFileSystem,
  open: async (path, mode) =>
    backgroundFile(await nodeFileSystem.open(path, mode), mode === "durable"),
  remove: (path) => runInBackground(() => nodeFileSystem.remove(path), false),
  syncDirectory: (path) => syncDirectory(path, true),
};

/** Returns a view whose reads, writes, syncs and removals leave a thread for flushes. */
export function backgroundOf(fileSystem: FileSystem): FileSystem {
  return fileSystem === nodeFileSystem ? BACKGROUND : fileSystem;
}

/** The same for work on a file that flushes also use. See `runInBackground`. */
export function inBackground<T>(
  fileSystem: FileSystem,
  work: () => Promise<T>,
  isSync: boolean,
): Promise<T> {
  return fileSystem === nodeFileSystem ? runInBackground(work, isSync) : work();
}

function backgroundFile(file: StoredFile, isDurable: boolean): StoredFile {
  const pending = new Set<Promise<unknown>>();
  const run = (isSync: boolean, done: Transferred, start: (done: Transferred) => void): void => {
    const running = runInBackground(() => settled<number>(start), isSync);
    pending.add(running);
    const end: Transferred = (error, bytes) => {
      pending.delete(running);
      done(error, bytes);
    };
    running.then(
      (bytes) => end(null, bytes),
      (error: Error) => end(error, 0),
    );
  };
  return {
    read: (into, start, end, at, done) =>
      run(false, done, (then) => file.read(into, start, end, at, then)),
    write: (from, start, end, at, done) =>
      run(isDurable, done, (then) => file.write(from, start, end, at, then)),
    writev: (buffers, at, done) => run(isDurable, done, (then) => file.writev(buffers, at, then)),
    sync: (done) => run(true, done, (then) => file.sync((error) => then(error, 0))),
    ...(file.truncate && { truncate: file.truncate.bind(file) }),
    size: () => file.size(),
    fileNumber: () => file.fileNumber(),
    async close() {
      // A queued operation must not run on a descriptor that another file has reused.
      while (pending.size > 0) {
        await Promise.allSettled(pending);
      }
      await file.close();
    },
  };
}

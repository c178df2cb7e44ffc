import { dirname } from "node:path";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { type Semaphore, semaphoreOf } from "../fs/semaphore.ts";

interface CachedFile {
  readonly path: string;
  readonly file: Promise<StoredFile>;
  users: number;
  readonly closed: PromiseWithResolvers<void>;
  /** No longer in the cache: closed by its last user. */
  isDropped: boolean;
}

/** Open files, shared by their users; keeps the `capacity` that were used last. */
export class FileCache {
  readonly #capacity: number;
  readonly #openFile: (path: string) => Promise<StoredFile>;
  /** For those who read much, with all others of the file system. */
  readonly turns: Semaphore;
  /** In order of use, oldest first. */
  readonly #files = new Map<string, CachedFile>();
  /** Those, and what was dropped and is not closed yet. */
  readonly #open = new Set<CachedFile>();
  #isClosed = false;

  /** `open`: in which way; default for reading. */
  constructor(
    fileSystem: FileSystem,
    capacity: number,
    open = (path: string): Promise<StoredFile> => fileSystem.open(path, "read"),
  ) {
    this.#capacity = capacity;
    this.#openFile = open;
    this.turns = semaphoreOf(fileSystem).reads;
  }

  /** Runs `use` with the file at `path`, which stays open at least until it settles. Throws DT_LOG_CLOSED. */
  async with<T>(path: string, use: (file: StoredFile) => Promise<T>): Promise<T> {
    if (this.#isClosed) {
      throw new LogError({ code: "DT_LOG_CLOSED", directory: dirname(path) });
    }
    const cached = this.#take(path);
    cached.users++;
    try {
      return await use(await cached.file);
    } catch (error) {
      this.drop(path, cached);
      throw error;
    } finally {
      cached.users--;
      this.#closeUnused(cached);
    }
  }

  /** Forgets the file at `path`: another one is there now, or none. */
  drop(path: string, only?: CachedFile): void {
    const cached = this.#files.get(path);
    if (cached !== undefined && (only === undefined || cached === only)) {
      this.#files.delete(path);
      cached.isDropped = true;
      this.#closeUnused(cached);
    }
  }

  /** As `drop`, and waits until the file is closed. */
  async release(path: string): Promise<void> {
    const cached = this.#files.get(path);
    this.drop(path);
    await cached?.closed.promise;
  }

  /** Closes every file, those in use after their use, and waits for it. */
  async clear(): Promise<void> {
    for (const path of this.#files.keys()) {
      this.drop(path);
    }
    await Promise.all([...this.#open].map(({ closed }) => closed.promise));
  }

  /** As `clear`, and opens none any more. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.clear();
  }

  #take(path: string): CachedFile {
    const found = this.#files.get(path);
    if (found !== undefined) {
      this.#files.delete(path);
      this.#files.set(path, found);
      return found;
    }
    const file = this.#openFile(path);
    const closed = Promise.withResolvers<void>();
    const cached: CachedFile = { path, file, users: 0, closed, isDropped: false };
    this.#files.set(path, cached);
    this.#open.add(cached);
    const oldest = this.#files.keys().next().value;
    if (this.#files.size > this.#capacity && oldest !== undefined) {
      this.drop(oldest);
    }
    return cached;
  }

  #closeUnused(cached: CachedFile): void {
    if (cached.isDropped && cached.users === 0) {
      const closed = (): void => {
        this.#open.delete(cached);
        cached.closed.resolve();
      };
      // It never opened, and its user got the error; or it is closed whatever that says, and was only read.
      cached.file.then((file) => file.close()).then(closed, closed);
    }
  }
}

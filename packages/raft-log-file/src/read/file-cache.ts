import { dirname } from "node:path";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { type Semaphore, semaphoreOf } from "../fs/semaphore.ts";

interface CachedFile {
  readonly path: string;
  readonly file: Promise<StoredFile>;
  users: number;
  readonly closed: { readonly promise: Promise<void>; readonly resolve: () => void };
  /** Evicted from the cache. Its last user closes it. */
  isDropped: boolean;
}

/** An LRU cache of shared open files. */
export class FileCache {
  readonly #capacity: number;
  readonly #openFile: (path: string) => Promise<StoredFile>;
  /** Limits concurrent bulk reads across the file system. */
  readonly readLimit: Semaphore;
  /** Least recently used first. */
  readonly #files = new Map<string, CachedFile>();
  /** The cached files, and evicted files that are not closed yet. */
  readonly #open = new Set<CachedFile>();
  #isClosed = false;

  /** `open` opens a file. Default: read-only. */
  constructor(
    fileSystem: FileSystem,
    capacity: number,
    open = (path: string): Promise<StoredFile> => fileSystem.open(path, "read"),
  ) {
    this.#capacity = capacity;
    this.#openFile = open;
    this.readLimit = semaphoreOf(fileSystem).reads;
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

  /** Evicts the file at `path` after it was replaced or deleted. */
  drop(path: string, only?: CachedFile): void {
    const cached = this.#files.get(path);
    if (cached !== undefined && (only === undefined || cached === only)) {
      this.#files.delete(path);
      cached.isDropped = true;
      this.#closeUnused(cached);
    }
  }

  /** Like `drop`, but waits until the file is closed. */
  async release(path: string): Promise<void> {
    const cached = this.#files.get(path);
    this.drop(path);
    await cached?.closed.promise;
  }

  /** Closes all files, waiting for those in use. */
  async clear(): Promise<void> {
    for (const path of this.#files.keys()) {
      this.drop(path);
    }
    await Promise.all([...this.#open].map(({ closed }) => closed.promise));
  }

  /** Like `clear`, but also rejects further use. */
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
      // Ignore errors: the user received an open error, and the descriptor is closed even if close fails.
      cached.file.then((file) => file.close()).then(closed, closed);
    }
  }
}

import type { FileSystem } from "./file-system.ts";

/**
 * Concurrent reads per file system. Node.js has four I/O threads, so two always remain for flushes.
 * The data is also verified in small parts between flushes.
 */
const MAX_READS = 2;
/**
 * Status files open at a time. Enough to keep the I/O threads busy, without opening thousands of
 * files when all groups vote at the same time.
 */
const MAX_STATUS_FILES = 16;

/** A FIFO semaphore. */
export class Semaphore {
  /** A change takes effect when running work ends. A fraction is rounded down. */
  limit: number;
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(count: number) {
    this.limit = count;
  }

  /** Starts `work` synchronously if a slot is free. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#running + 1 <= this.limit && this.#waiting.length === 0) {
      this.#running++;
    } else {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
      });
    }
    try {
      return await work();
    } finally {
      this.#end();
    }
  }

  #end(): void {
    this.#running--;
    while (this.#running + 1 <= this.limit && this.#waiting.length > 0) {
      this.#running++;
      this.#waiting.shift()?.();
    }
  }
}

interface FileSemaphores {
  readonly reads: Semaphore;
  readonly statusFiles: Semaphore;
}

const SEMAPHORES = new WeakMap<FileSystem, FileSemaphores>();

/** Returns the semaphores that all logs on a file system share. */
export function semaphoreOf(fileSystem: FileSystem): FileSemaphores {
  let semaphores = SEMAPHORES.get(fileSystem);
  if (semaphores === undefined) {
    semaphores = { reads: new Semaphore(MAX_READS), statusFiles: new Semaphore(MAX_STATUS_FILES) };
    SEMAPHORES.set(fileSystem, semaphores);
  }
  return semaphores;
}

import type { FileSystem } from "./file-system.ts";

/**
 * Reads in flight on one file system. Node has four threads for files: however many read old entries, half of them are
 * left to the flushes, and what was read is checked in small parts between them.
 */
const MAX_READS = 2;
/**
 * Status files open at a time. Enough to keep those threads busy when thousands of groups vote at once, which would
 * otherwise open a file each.
 */
const MAX_STATUS_FILES = 16;

/** Lets a few of those who want to do something do so at a time, in the order of their coming. */
export class Semaphore {
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(count: number) {
    this.#free = count;
  }

  /** Begins before it returns when nobody has to be waited for. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#free > 0) {
      this.#free--;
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
    const next = this.#waiting.shift();
    if (next === undefined) {
      this.#free++;
    } else {
      next();
    }
  }
}

interface FileTurns {
  readonly reads: Semaphore;
  readonly statusFiles: Semaphore;
}

const TURNS = new WeakMap<FileSystem, FileTurns>();

/** Those that all logs on a file system share. */
export function semaphoreOf(fileSystem: FileSystem): FileTurns {
  let turns = TURNS.get(fileSystem);
  if (turns === undefined) {
    turns = { reads: new Semaphore(MAX_READS), statusFiles: new Semaphore(MAX_STATUS_FILES) };
    TURNS.set(fileSystem, turns);
  }
  return turns;
}

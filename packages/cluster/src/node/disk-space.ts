import { statfs } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

export interface Space {
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

const TIMEOUT_MS = 1000;

/** Reads the free and total space of the file system that contains a directory. */
export class DiskSpace {
  readonly #path: string;
  /** One read at a time, because a read that hangs occupies a thread that the logs need. */
  #reading: Promise<Space | null> | null = null;

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns null if the call fails or takes longer than a second. Never rejects. */
  async read(): Promise<Space | null> {
    this.#reading ??= this.#read().finally(() => {
      this.#reading = null;
    });
    const over = new AbortController();
    const late = sleep(TIMEOUT_MS, null, { signal: over.signal, ref: false }).catch(() => null);
    try {
      return await Promise.race([this.#reading, late]);
    } finally {
      over.abort();
    }
  }

  async #read(): Promise<Space | null> {
    try {
      const { bsize, bavail, blocks } = await statfs(this.#path);
      return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
    } catch {
      // A missing value is enough here, because the raft logs report disk errors.
      return null;
    }
  }
}

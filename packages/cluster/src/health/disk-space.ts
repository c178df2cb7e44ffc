import { setTimeout as sleep } from "node:timers/promises";
import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";

export interface Space {
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

const TIMEOUT_MS = 1000;

/** Reads the free and total space of the file system that contains a directory. */
export class DiskSpace {
  /** The file system that is measured: the local one, unless the given one reports its space. */
  readonly fileSystem: FileSystem;
  readonly #path: string;
  /** One read at a time, because a read that hangs occupies a thread that the logs need. */
  #reading: Promise<Space | null> | null = null;

  constructor(path: string, fileSystem?: FileSystem) {
    this.fileSystem = fileSystem?.diskSpace === undefined ? nodeFileSystem : fileSystem;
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
      return (await this.fileSystem.diskSpace?.(this.#path)) ?? null;
    } catch {
      // A missing value is enough here, because the raft logs report disk errors.
      return null;
    }
  }
}

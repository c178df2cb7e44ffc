import type { FileSystem } from "../file-system.ts";

const LOOK_MS = 500;

/** Whether a disk has so many bytes left, as of a recent look. */
export class FreeSpace {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #neededBytes: number;
  #isEnough: boolean;
  #lookMs = -Infinity;

  constructor(fileSystem: FileSystem, path: string, neededBytes: number) {
    this.#fileSystem = fileSystem;
    this.#path = path;
    this.#neededBytes = neededBytes;
    this.#isEnough = fileSystem.freeBytes === undefined;
  }

  /** Looks again in the background when that is due; false before the first answer. */
  isEnough(): boolean {
    if (performance.now() >= this.#lookMs) {
      this.#lookMs = Infinity;
      void this.#look();
    }
    return this.#isEnough;
  }

  async #look(): Promise<void> {
    // What keeps the system from answering is reported by the next write.
    const freeBytes = await this.#fileSystem.freeBytes?.(this.#path).catch(() => 0);
    this.#isEnough = (freeBytes ?? Infinity) >= this.#neededBytes;
    this.#lookMs = performance.now() + LOOK_MS;
  }
}

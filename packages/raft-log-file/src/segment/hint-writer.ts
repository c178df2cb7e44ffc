import { dirname } from "node:path";
import { hintPath } from "../directory/log-directory.ts";
import { removeIfThere, syncFile, writeFrom } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { encodeHint } from "../format/index-hint.ts";
import type { Segment } from "./segment.ts";

/** Writes the index hints of sealed segments sequentially, in the background. */
export class HintWriter {
  readonly #fileSystem: FileSystem;
  #last: Promise<void> = Promise.resolve();

  constructor(fileSystem: FileSystem) {
    this.#fileSystem = fileSystem;
  }

  write(segment: Segment): void {
    if (segment.isCorrupt) {
      return;
    }
    const hint = segment.hint();
    // Hints are optional, so a failure is ignored.
    this.#last = this.#last
      .then(() => this.#replace(hintPath(segment.path), encodeHint(hint)))
      .catch(() => {});
  }

  /** Makes the next open read every record of the segment. */
  remove(segment: Segment): void {
    this.#last = this.#last
      .then(() => removeIfThere(this.#fileSystem, hintPath(segment.path)))
      .catch(() => {});
  }

  /** Resolves when no write is in flight. */
  close(): Promise<void> {
    return this.#last;
  }

  async #replace(path: string, bytes: Buffer): Promise<void> {
    await removeIfThere(this.#fileSystem, path);
    const file = await this.#fileSystem.open(path, "create");
    try {
      await writeFrom(file, bytes, 0, bytes.length, 0);
      // The hint is also the evidence that the segment has a successor: see `hadSuccessor`.
      await syncFile(file);
    } finally {
      await file.close();
    }
    await this.#fileSystem.syncDirectory(dirname(path));
  }
}

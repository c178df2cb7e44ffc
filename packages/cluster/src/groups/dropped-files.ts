import { constants } from "node:fs";
import { copyFile, link, mkdir, open, readdir, rename } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { nodeFileSystem } from "@dt/raft-log-file";

/** `link` takes no space. It suits only a file that is removed or replaced and never written again. */
export type SaveMethod = "copy" | "link" | "skip";

/** The folder `dropped/<time>` of a data directory. A command saves files there before it drops them; nothing deletes it. */
export class DroppedFiles {
  readonly #dataDirectory: string;
  readonly #path: string;
  #isUsed = false;

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory;
    this.#path = join(dataDirectory, "dropped", new Date().toISOString().replaceAll(":", ""));
  }

  /** Durably saves files of a group. `methodOf` gets paths within the group's directory. */
  async save(groupId: number, methodOf: (file: string) => SaveMethod): Promise<void> {
    const from = join(this.#dataDirectory, String(groupId));
    for (const each of await readdir(from, { recursive: true, withFileTypes: true })) {
      const file = relative(from, join(each.parentPath, each.name));
      const method = each.isFile() ? methodOf(file) : "skip";
      if (method !== "skip") {
        const to = join(this.#path, String(groupId), file);
        await this.#makeDirectory(dirname(to));
        const copy = (): Promise<void> =>
          copyFile(join(from, file), to, constants.COPYFILE_FICLONE);
        // Not every file system has hard links.
        await (method === "link" ? link(join(from, file), to).catch(copy) : copy());
        await syncWithMetadata(to);
        await nodeFileSystem.syncDirectory(dirname(to));
      }
    }
  }

  /** Durably moves the whole directory of a group here. */
  async move(groupId: number): Promise<void> {
    await this.#makeDirectory(this.#path);
    await rename(join(this.#dataDirectory, String(groupId)), join(this.#path, String(groupId)));
    await nodeFileSystem.syncDirectory(this.#path);
    await nodeFileSystem.syncDirectory(this.#dataDirectory);
  }

  /** Null if nothing was saved. */
  get path(): string | null {
    return this.#isUsed ? this.#path : null;
  }

  async #makeDirectory(path: string): Promise<void> {
    this.#isUsed = true;
    if ((await mkdir(path, { recursive: true, mode: 0o700 })) !== undefined) {
      for (let made = path; made !== this.#dataDirectory; made = dirname(made)) {
        await nodeFileSystem.syncDirectory(dirname(made));
      }
    }
  }
}

/** A full fsync, because a new hard link changes only metadata. */
async function syncWithMetadata(path: string): Promise<void> {
  await using file = await open(path, "r");
  await file.sync();
}

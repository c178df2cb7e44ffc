import { join } from "node:path";
import { DISCOVERY_FILE } from "@dt/cluster/internal";
import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";
import { ensureDirectory, readText, removeIfThere, writeText } from "@dt/raft-log-file/internal";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";

/**
 * The initial members that have called this node while neither had data. They may bootstrap once it has responded, so it must still
 * know them after a crash. It would otherwise wait to join a cluster that needs its vote.
 *
 * The file is in the data directory, so it does not outlive a lost disk. Its errors are logged and stop nothing.
 */
export class StoredCallers {
  readonly #config: ServerConfig;
  readonly #logger: Logger;
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  #ids: number[] = [];
  #last: Promise<void> = Promise.resolve();

  constructor(config: ServerConfig, logger: Logger, fileSystem: FileSystem = nodeFileSystem) {
    this.#config = config;
    this.#logger = logger;
    this.#fileSystem = fileSystem;
    this.#path = join(config.dataDir, DISCOVERY_FILE);
  }

  /** Resolves when the operations so far have ended. */
  get idle(): Promise<void> {
    return this.#last;
  }

  async read(): Promise<readonly number[]> {
    await this.#enqueue(async () => {
      const lines = (await readText(this.#fileSystem, this.#path))?.split(/\r?\n/u) ?? [];
      const ids = this.#config.members.map(({ nodeId }) => nodeId);
      this.#ids = ids.filter((id) => lines.includes(this.#lineOf(id)));
    });
    return this.#ids;
  }

  add(nodeId: number): Promise<void> {
    return this.#enqueue(async () => {
      if (!this.#ids.includes(nodeId)) {
        this.#ids = [...this.#ids, nodeId];
        await ensureDirectory(this.#fileSystem, this.#config.dataDir);
        const text = this.#ids.map((id) => `${this.#lineOf(id)}\n`).join("");
        await writeText(this.#fileSystem, this.#path, text);
      }
    });
  }

  /** Call it once the node has data, or knows that its cluster existed before it. */
  remove(): Promise<void> {
    return this.#enqueue(() => removeIfThere(this.#fileSystem, this.#path));
  }

  #lineOf(nodeId: number): string {
    return `${this.#config.clusterId} ${nodeId}`;
  }

  #enqueue(step: () => Promise<void>): Promise<void> {
    this.#last = this.#last
      .then(step)
      .catch((error: unknown) => this.#logger.warn({ error }, `cannot use ${this.#path}`));
    return this.#last;
  }
}

import { join } from "node:path";
import type { SnapshotMeta, SnapshotReader, SnapshotStore, SnapshotWriter } from "@dt/raft";
import { ensureDirectory } from "../directory/log-directory.ts";
import type { FileLogLocation } from "../file-log.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import {
  dataPath,
  listSnapshots,
  readStored,
  newestFirst,
  removeSnapshots,
  removeUnfinished,
  snapshotName,
  snapshotsPath,
  type StoredSnapshot,
  unfinishedPath,
} from "./snapshot-directory.ts";
import { SnapshotError } from "./snapshot-error.ts";
import {
  type ResolvedSnapshotStoreOptions,
  resolveSnapshotStoreOptions,
  type SnapshotStoreOptions,
} from "./snapshot-options.ts";
import { FileSnapshotReader } from "./snapshot-reader.ts";
import { FileSnapshotWriter, snapshotError } from "./snapshot-writer.ts";
import { backgroundOf } from "../fs/background.ts";

/**
 * Stores a group's snapshots, one directory each. A snapshot is written under a temporary name, synced
 * and renamed, so it appears atomically. docs/internals/log-format.md describes the files.
 */
export class FileSnapshotStore implements SnapshotStore {
  readonly #location: FileLogLocation;
  readonly #directory: string;
  readonly #options: ResolvedSnapshotStoreOptions;
  readonly #fileSystem: FileSystem;
  readonly #snapshots = new Map<string, StoredSnapshot>();
  readonly #writers = new Set<FileSnapshotWriter>();
  readonly #readers = new Set<FileSnapshotReader>();
  #damaged: readonly string[] = [];
  #generation = 0;
  #state: "new" | "open" | "closed" = "new";
  #isClosed = false;
  /** Serializes renames and removals. */
  #changing: Promise<unknown> = Promise.resolve();

  constructor(
    location: FileLogLocation,
    options: SnapshotStoreOptions = {},
    fileSystem: FileSystem = nodeFileSystem,
  ) {
    this.#location = location;
    this.#directory = snapshotsPath(location.directory);
    this.#options = resolveSnapshotStoreOptions(options);
    this.#fileSystem = backgroundOf(fileSystem);
  }

  /** True once `close` has finished, or `open` has failed. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Directories with an invalid `meta` file or the wrong size. They are kept until a newer snapshot is finished. */
  get damaged(): readonly string[] {
    return this.#damaged;
  }

  /** The stored snapshots, newest first. */
  get finished(): readonly SnapshotMeta[] {
    return [...this.#snapshots.values()].toSorted(newestFirst).map(({ meta }) => meta);
  }

  /**
   * Loads the snapshots. Call it once per instance. Rejects with DT_LOG_FORMAT, DT_LOG_FOREIGN_FILE or DT_SNAPSHOT_IO.
   */
  async open(): Promise<readonly SnapshotMeta[]> {
    if (this.#state !== "new") {
      throw this.#closed();
    }
    this.#state = "open";
    try {
      await ensureDirectory(this.#fileSystem, this.#directory);
      await this.#load();
    } catch (error) {
      this.#state = "closed";
      this.#isClosed = true;
      throw snapshotError(error, this.#directory);
    }
    return this.finished;
  }

  /**
   * Starts a snapshot. This and the writer's methods reject with DT_SNAPSHOT_BUSY,
   * DT_SNAPSHOT_NO_SPACE, DT_SNAPSHOT_IO or DT_SNAPSHOT_CLOSED.
   */
  async create(meta: Omit<SnapshotMeta, "byteLength">): Promise<SnapshotWriter> {
    this.#requireOpen();
    const { maxWriters } = this.#options;
    if (this.#writers.size >= maxWriters) {
      const directory = this.#directory;
      throw new SnapshotError({ code: "DT_SNAPSHOT_BUSY", directory, maxWriters });
    }
    const generation = ++this.#generation;
    const writer = new FileSnapshotWriter({
      fileSystem: this.#fileSystem,
      identity: this.#location,
      meta: { ...meta, membership: Buffer.from(meta.membership) },
      path: join(this.#directory, snapshotName(meta.index, generation)),
      generation,
      publish: (snapshot) => this.#change(() => this.#publish(snapshot)),
      onEnded: () => this.#writers.delete(writer),
    });
    this.#writers.add(writer);
    await writer.open();
    return writer;
  }

  async read(id: string): Promise<SnapshotReader> {
    this.#requireOpen();
    const snapshot = this.#snapshots.get(id);
    if (snapshot === undefined) {
      throw new SnapshotError({ code: "DT_SNAPSHOT_NOT_FOUND", id });
    }
    const file = await this.#openData(snapshot);
    if (this.#state !== "open") {
      await file.close();
      throw this.#closed();
    }
    const reader: FileSnapshotReader = new FileSnapshotReader(snapshot, file, () =>
      this.#readers.delete(reader),
    );
    this.#readers.add(reader);
    return reader;
  }

  /** See `SnapshotStore.verifyMeta`. @internal */
  async verifyMeta(id: string): Promise<void> {
    const snapshot = this.#snapshots.get(id);
    const isCorrupt =
      snapshot !== undefined &&
      (await readStored(this.#fileSystem, snapshot.path, this.#location)) === null;
    if (isCorrupt && this.#snapshots.get(id) === snapshot) {
      const fault = { id, file: snapshot.path, offset: 0, reason: "invalid metadata or size" };
      throw new SnapshotError({ code: "DT_SNAPSHOT_DAMAGED", ...fault });
    }
  }

  async remove(id: string): Promise<void> {
    this.#requireOpen();
    await this.#change(async () => {
      const snapshot = this.#snapshots.get(id);
      if (snapshot !== undefined) {
        this.#snapshots.delete(id);
        await this.#retire(snapshot.path);
      }
    });
  }

  /** See `SnapshotStore.removeAll`. Rejects with DT_SNAPSHOT_IO. */
  async removeAll(): Promise<void> {
    const { directory } = this.#location;
    await this.close();
    await this.#change(() => removeSnapshots(this.#fileSystem, directory));
  }

  async close(): Promise<void> {
    this.#state = "closed";
    await Promise.all([...this.#writers].map((writer) => writer.abort()));
    await Promise.allSettled([...this.#readers].map((reader) => reader.close()));
    await this.#changing;
    this.#isClosed = true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #load(): Promise<void> {
    const found = await listSnapshots(this.#fileSystem, this.#directory, this.#location);
    this.#generation = found.highestGeneration;
    this.#damaged = found.damaged;
    for (const path of found.leftovers) {
      await removeUnfinished(this.#fileSystem, path);
    }
    for (const snapshot of found.finished) {
      if (this.#snapshots.has(snapshot.meta.id)) {
        // It was replaced, but its removal was interrupted.
        await this.#retire(snapshot.path);
      } else {
        this.#snapshots.set(snapshot.meta.id, snapshot);
      }
    }
  }

  async #openData(snapshot: StoredSnapshot): Promise<StoredFile> {
    const { id } = snapshot.meta;
    const path = dataPath(snapshot.path);
    try {
      return await this.#fileSystem.open(path, "read");
    } catch (cause) {
      if (this.#snapshots.get(id) !== snapshot) {
        throw new SnapshotError({ code: "DT_SNAPSHOT_NOT_FOUND", id }, { cause });
      }
      const reason = "the file cannot be opened";
      throw new SnapshotError(
        { code: "DT_SNAPSHOT_DAMAGED", id, file: path, offset: 0, reason },
        { cause },
      );
    }
  }

  async #publish(snapshot: StoredSnapshot): Promise<void> {
    this.#requireOpen();
    const { meta, path } = snapshot;
    await this.#fileSystem.rename(unfinishedPath(path), path);
    try {
      await this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      // A snapshot that is reported as failed must not reappear. The writer removes it under its temporary name.
      await this.#fileSystem.rename(path, unfinishedPath(path)).catch(() => {});
      throw error;
    }
    const replaced = this.#snapshots.get(meta.id);
    this.#snapshots.set(meta.id, snapshot);
    // The new snapshot is stored. A failed cleanup is retried by the next open.
    await this.#tidy(replaced).catch(() => {});
  }

  /** Removes the snapshots that the newest one makes obsolete. */
  async #tidy(replaced: StoredSnapshot | undefined): Promise<void> {
    if (replaced !== undefined) {
      await this.#retire(replaced.path);
    }
    const sorted = [...this.#snapshots.values()].toSorted(newestFirst);
    for (const { meta, path } of sorted.slice(this.#options.retain)) {
      this.#snapshots.delete(meta.id);
      await this.#retire(path);
    }
    for (const path of this.#damaged) {
      await this.#retire(path);
    }
    this.#damaged = [];
  }

  /** Unlists a snapshot atomically and then removes its files. */
  async #retire(path: string): Promise<void> {
    await this.#fileSystem.rename(path, unfinishedPath(path));
    await this.#fileSystem.syncDirectory(this.#directory);
    await removeUnfinished(this.#fileSystem, unfinishedPath(path));
  }

  #change<T>(step: () => Promise<T>): Promise<T> {
    const changed = this.#changing.then(step).catch((error: unknown) => {
      throw snapshotError(error, this.#directory);
    });
    this.#changing = changed.catch(() => {}); // The caller receives the error.
    return changed;
  }

  #requireOpen(): void {
    if (this.#state !== "open") {
      throw this.#closed();
    }
  }

  #closed(): SnapshotError {
    return new SnapshotError({ code: "DT_SNAPSHOT_CLOSED", directory: this.#directory });
  }
}

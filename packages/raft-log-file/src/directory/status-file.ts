import { settled, errorCodeOf, asError } from "@dt/codec/internal";
import { createWhole, readInto, syncFile, writeFrom, withFile } from "../fs/file-io.ts";
import type { Done, FileSystem, StoredFile } from "../fs/file-system.ts";
import { checkIdentity, type LogIdentity } from "../format/log-identity.ts";
import {
  decodeSlot,
  encodeSlot,
  INITIAL_STATUS,
  SLOT_BYTES,
  type Status,
  type StatusSlot,
} from "../format/status-slot.ts";
import { isOutOfFiles, isOutOfSpace, LogError } from "../log-error.ts";
import { semaphoreOf } from "../fs/semaphore.ts";
import { statusPath } from "./log-directory.ts";
import { SalvagedFile } from "../fs/salvaged-file.ts";

interface StatusChange {
  readonly change: (status: Status) => Status;
  readonly done: Done;
}

/**
 * Stores a log's term and vote in two slots. A change is written and synced to one slot and then to the other, so both
 * a torn write and later corruption leave one valid slot. The valid slot with the higher sequence number wins. The
 * status is synced even if the log is not, because a status older than the segments would prevent the log from
 * opening. The file is open only during changes, because a process may have thousands of logs.
 */
export class StatusFile {
  /** Later changes use this view of the file system: see `backgroundOf`. */
  fileSystem: FileSystem;
  readonly #path: string;
  #slot: StatusSlot;
  /** Queued changes in order, excluding the one in flight. */
  readonly #waiting: StatusChange[] = [];
  /** Set while changes are pending. */
  #writing: Promise<void> | null = null;

  private constructor(fileSystem: FileSystem, path: string, slot: StatusSlot) {
    this.fileSystem = fileSystem;
    this.#path = path;
    this.#slot = slot;
  }

  /** The last durable status. */
  get status(): Status {
    return this.#slot.status;
  }

  /** Creates the file atomically. Its directory entry is not synced yet. */
  static async create(
    fileSystem: FileSystem,
    path: string,
    identity: LogIdentity,
    start: Partial<Status> = {},
  ): Promise<StatusFile> {
    const status = { ...INITIAL_STATUS, ...start };
    const slot: StatusSlot = { identity, sequence: 1, status };
    const slots = Buffer.alloc(2 * SLOT_BYTES);
    encodeSlot(slot, slots, 0);
    encodeSlot(slot, slots, SLOT_BYTES);
    await (await createWhole(fileSystem, path, slots)).close();
    return new StatusFile(fileSystem, path, slot);
  }

  /**
   * Reads the file without changing it. Throws the system error if it is missing, DT_LOG_CORRUPT if
   * neither slot is valid, DT_LOG_FORMAT or DT_LOG_FOREIGN_FILE.
   */
  static async open(
    fileSystem: FileSystem,
    path: string,
    identity: LogIdentity,
  ): Promise<StatusFile> {
    const file = await fileSystem.open(path, "durable");
    try {
      const slot = await readNewest(file, path);
      checkIdentity(path, identity, slot.identity);
      return new StatusFile(fileSystem, path, slot);
    } finally {
      await file.close();
    }
  }

  /**
   * Updates the status. `change` receives the last durable status, and `done` is called when both slots
   * are synced. Updates apply in call order. If the file cannot be opened, nothing changes.
   */
  update(change: StatusChange["change"], done: Done): void {
    this.#waiting.push({ change, done });
    this.#writing ??= this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      await semaphoreOf(this.fileSystem).statusFiles.run(() => this.#writeWaiting());
    }
    this.#writing = null;
  }

  /** Never rejects. An error thrown by `done` does not affect later changes. */
  async #writeWaiting(): Promise<void> {
    let file: StoredFile;
    try {
      // Write and sync in one call: elections wait for this, and a node failure can start hundreds of them.
      file = await this.fileSystem.open(this.#path, "durable");
    } catch (error) {
      for (const { done } of this.#waiting.splice(0)) {
        queueMicrotask(() => done(error as Error));
      }
      return;
    }
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      const { change, done } = next;
      const error = await this.#write(file, change(this.status)).then(() => null, asError);
      queueMicrotask(() => done(error));
    }
    await file.close().catch(() => {}); // Each write was already synced.
  }

  async #write(file: StoredFile, status: Status): Promise<void> {
    const slot: StatusSlot = { ...this.#slot, sequence: this.#slot.sequence + 1, status };
    // Allocated per write, because a process may have thousands of logs and the status rarely changes.
    const block = Buffer.allocUnsafe(SLOT_BYTES);
    encodeSlot(slot, block, 0);
    const first = (slot.sequence % 2) * SLOT_BYTES;
    await writeFrom(file, block, 0, SLOT_BYTES, first);
    this.#slot = slot;
    await writeFrom(file, block, 0, SLOT_BYTES, SLOT_BYTES - first);
  }

  /**
   * Records the journal id and the first initial voters, and rewrites both slots. One slot may be torn, and after a failed sync the page
   * cache may differ from the disk. If a copy-on-write file system has no space for that, the file is only
   * synced. For a removed group the write must succeed, because it starts the new log.
   */
  async restore(journalLife = 0, voters: readonly number[] | null = null): Promise<void> {
    const { isRemoved, hardState, initialVoters: stored } = this.status;
    // An empty list says nothing about the start of a log that an earlier release has written.
    const adopted = voters?.length === 0 ? null : voters;
    const initialVoters = isRemoved || hardState.term === 0 ? voters : (stored ?? adopted);
    try {
      await this.change((status) => ({ ...status, journalLife, initialVoters, isRemoved: false }));
    } catch (error) {
      if (isRemoved || isOutOfFiles(error) || !isOutOfSpace(error as Error)) {
        throw error;
      }
      const file = await this.fileSystem.open(this.#path, "write");
      try {
        await syncFile(file);
      } finally {
        await file.close();
      }
    }
  }

  /** The promise form of `update`. */
  change(change: StatusChange["change"]): Promise<void> {
    return settled((done) => this.update(change, done));
  }

  /** Waits for the changes in flight. */
  async close(): Promise<void> {
    await this.#writing;
  }
}

/** Reads a status file. Throws the system error if it is missing. */
export function readStatus(fileSystem: FileSystem, path: string): Promise<StatusSlot> {
  return withFile(fileSystem, path, (file) => readNewest(file, path));
}

async function readNewest(stored: StoredFile, path: string): Promise<StatusSlot> {
  const file = new SalvagedFile(stored);
  const bytes = Buffer.alloc(2 * SLOT_BYTES);
  await readInto(file, bytes, 0, bytes.length, 0);
  const first = decodeSlot(bytes, 0, path);
  const second = decodeSlot(bytes, SLOT_BYTES, path);
  const best = first === null || (second !== null && second.sequence > first.sequence);
  const slot = best ? second : first;
  if (slot === null) {
    const reason = "both slots of the status file are corrupt";
    throw (
      file.loss?.error ??
      new LogError({ code: "DT_LOG_CORRUPT", file: path, offset: 0, index: 0, reason })
    );
  }
  return slot;
}

/** Returns null if the status is missing or corrupt. Opening the log reports that. */
export async function readableStatus(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<StatusSlot | null> {
  try {
    return await readStatus(fileSystem, statusPath(groupDirectory));
  } catch (error) {
    if (error instanceof LogError || errorCodeOf(error) === "ENOENT") {
      return null;
    }
    throw error;
  }
}

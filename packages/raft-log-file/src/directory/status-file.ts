import { settled, errorCodeOf } from "@dt/codec/internal";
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

interface StatusChange {
  readonly change: (status: Status) => Status;
  readonly done: Done;
}

/**
 * Term and vote of a log, in two slots. A change is written to one slot, synced, then to the other
 * and synced: after a torn write the other slot holds what was before, and a slot that is damaged
 * later has a twin. The whole slot with the higher sequence counts. Synced also for a log that runs without syncs: it
 * could not be opened again if its status knew less than what is left of its segments. The file is open only while it
 * changes: a process may have thousands of logs.
 */
export class StatusFile {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  #slot: StatusSlot;
  /** In order; not the one in flight. */
  readonly #waiting: StatusChange[] = [];
  /** While there are changes. */
  #writing: Promise<void> | null = null;

  private constructor(fileSystem: FileSystem, path: string, slot: StatusSlot) {
    this.#fileSystem = fileSystem;
    this.#path = path;
    this.#slot = slot;
  }

  /** What was last made durable. */
  get status(): Status {
    return this.#slot.status;
  }

  /** Makes a new file, whole or not at all; its name is not durable yet. */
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
   * Opens a file and changes nothing. Throws the system's error when there is none, DT_LOG_CORRUPT
   * when neither slot is whole, DT_LOG_FORMAT, DT_LOG_FOREIGN_FILE.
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
   * Changes the status: `change` gets what was durable before. `done` when both slots are. Changes take
   * effect in the order of the calls, one after the other. One that the file cannot be opened for has changed nothing.
   */
  update(change: StatusChange["change"], done: Done): void {
    this.#waiting.push({ change, done });
    this.#writing ??= this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      await semaphoreOf(this.#fileSystem).statusFiles.run(() => this.#writeWaiting());
    }
    this.#writing = null;
  }

  /** Never rejects: what `done` throws ends no change behind it. */
  async #writeWaiting(): Promise<void> {
    let file: StoredFile;
    try {
      // One call writes and syncs: an election waits for it, and after the end of a node there may be hundreds.
      file = await this.#fileSystem.open(this.#path, "durable");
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
    await file.close().catch(() => {}); // Each write was its sync.
  }

  async #write(file: StoredFile, status: Status): Promise<void> {
    const slot: StatusSlot = { ...this.#slot, sequence: this.#slot.sequence + 1, status };
    // Made for each write: a process may have thousands of logs, and their status changes only with elections.
    const block = Buffer.allocUnsafe(SLOT_BYTES);
    encodeSlot(slot, block, 0);
    const first = (slot.sequence % 2) * SLOT_BYTES;
    await writeFrom(file, block, 0, SLOT_BYTES, first);
    this.#slot = slot;
    await writeFrom(file, block, 0, SLOT_BYTES, SLOT_BYTES - first);
  }

  /**
   * Notes which journal the log uses from now on, and writes what was found once more: a slot may be torn, and after an error of an earlier sync what
   * the cache shows may not be what the disk holds. Where there is no space for that, the file system copies what is
   * written over: what was found is synced then. The log of a removed group begins anew with it, or not at all.
   */
  async restore(journalLife = 0): Promise<void> {
    const { isRemoved } = this.status;
    try {
      await this.change((status) => ({ ...status, journalLife, isRemoved: false }));
    } catch (error) {
      if (isRemoved || isOutOfFiles(error) || !isOutOfSpace(error as Error)) {
        throw error;
      }
      const file = await this.#fileSystem.open(this.#path, "write");
      try {
        await syncFile(file);
      } finally {
        await file.close();
      }
    }
  }

  /** As `update`, as a promise. */
  change(change: StatusChange["change"]): Promise<void> {
    return settled((done) => this.update(change, done));
  }

  /** Waits for the changes in flight. */
  async close(): Promise<void> {
    await this.#writing;
  }
}

/** The status in a file that is only looked at. Throws the system's error when there is none. */
export function readStatus(fileSystem: FileSystem, path: string): Promise<StatusSlot> {
  return withFile(fileSystem, path, (file) => readNewest(file, path));
}

function asError(error: unknown): Error {
  return error as Error;
}

async function readNewest(file: StoredFile, path: string): Promise<StatusSlot> {
  const bytes = Buffer.alloc(2 * SLOT_BYTES);
  await readInto(file, bytes, 0, bytes.length, 0);
  const first = decodeSlot(bytes, 0, path);
  const second = decodeSlot(bytes, SLOT_BYTES, path);
  const best = first === null || (second !== null && second.sequence > first.sequence);
  const slot = best ? second : first;
  if (slot === null) {
    const reason = "neither slot of the status is whole";
    throw new LogError({ code: "DT_LOG_CORRUPT", file: path, offset: 0, index: 0, reason });
  }
  return slot;
}

/** Null for a status that is missing or damaged: opening the log reports that. */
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

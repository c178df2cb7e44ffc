import type { StoreStart } from "@dt/raft";
import { join } from "node:path";
import type { FileSystem } from "../fs/file-system.ts";
import { isOutOfSpace } from "../log-error.ts";
import { type KeptIdentity, MAX_START_IDS, newStartId, writeIdentity } from "./identity-file.ts";
import { statusPath } from "./log-directory.ts";
import { readStatus } from "./status-file.ts";

/** The identity of a directory that is open, and every change of it. */
export class OwnIdentity {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  #current: KeptIdentity;
  #start: StoreStart | null = null;
  #changing: Promise<void> = Promise.resolve();
  #history: "unknown" | "taking" | "other" = "unknown";

  constructor(fileSystem: FileSystem, directory: string, current: KeptIdentity) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#current = current;
  }

  /** As it is on disk. */
  get current(): KeptIdentity {
    return this.#current;
  }

  /** Null when there was no space to note it, or when an earlier program may forget the number. */
  get start(): StoreStart | null {
    return this.#start;
  }

  /** Counts this start, durably: to be called before the node shows itself to others. */
  async countStart(): Promise<void> {
    const number = this.#current.starts + 1;
    const ids = [newStartId(), ...this.#current.startIds].slice(0, MAX_START_IDS);
    try {
      const isTraceable = await this.change((identity) => ({
        ...identity,
        starts: number,
        startIds: ids,
      }));
      // Where files change their inode, a program of format version 1 writes the identity anew, without the number.
      this.#start = isTraceable || this.#current.level > 0 ? { number, ids } : null;
    } catch (error) {
      if (!isOutOfSpace(error)) {
        throw error;
      }
    }
  }

  /** Changes what is on disk; `current` shows it when it is durable. Whether a copy can be told from the original. */
  change(change: (identity: KeptIdentity) => KeptIdentity): Promise<boolean> {
    return this.#enqueue(() => this.#write(change(this.#current)));
  }

  /**
   * Begins to take over the history of another member, unless this directory has a past: in a cluster that no backup
   * was restored into. False when it is known to have one.
   */
  takeHistory(history: string): boolean {
    if (this.#history === "unknown" && this.#current.historyId === null) {
      this.#history = "taking";
      this.#enqueue(() => this.#takeHistory(Buffer.from(history, "hex"))).then(
        (isTaken) => (this.#history = isTaken ? "unknown" : "other"),
        () => (this.#history = "unknown"),
      );
    }
    return this.#history === "taking";
  }

  async #takeHistory(historyId: Buffer): Promise<boolean> {
    if (await hasPast(this.#fileSystem, this.#directory)) {
      return false;
    }
    await this.#write({ ...this.#current, historyId });
    return true;
  }

  async #write(identity: KeptIdentity): Promise<boolean> {
    const isTraceable = await writeIdentity(this.#fileSystem, this.#directory, identity);
    this.#current = identity;
    return isTraceable;
  }

  #enqueue<T>(task: () => Promise<T>): Promise<T> {
    const done = this.#changing.then(task);
    this.#changing = done.then(
      () => {},
      () => {},
    );
    return done;
  }

  /** Resolves when nothing is in flight. */
  close(): Promise<void> {
    return this.#changing;
  }
}

/** Whether a group of this directory has ever been in a term: a node that waits to be added has not. */
async function hasPast(fileSystem: FileSystem, directory: string): Promise<boolean> {
  for (const name of await fileSystem.list(directory)) {
    if (/^[1-9]\d*$/.test(name)) {
      const { status } = await readStatus(fileSystem, statusPath(join(directory, name)));
      if (status.hardState.term > 0) {
        return true;
      }
    }
  }
  return false;
}

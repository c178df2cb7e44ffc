// `DataDirectory.open` counts the start and rewrites the identity before it resolves. If the disk is too full for that, the
// node starts without reporting a start number to its peers.
import type { StoreStart } from "@dt/raft";
import type { FileSystem } from "../fs/file-system.ts";
import { isOutOfSpace } from "../log-error.ts";
import { type KeptIdentity, MAX_START_IDS, newStartId, writeIdentity } from "./identity-file.ts";
import { readVotes } from "./stored-groups.ts";

/** Holds the identity of an open directory and serializes changes to it. */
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

  /** The identity as stored on disk. */
  get current(): KeptIdentity {
    return this.#current;
  }

  /** Null if there was no space to record the start, or if an earlier version might reset the number. */
  get start(): StoreStart | null {
    return this.#start;
  }

  /** Durably counts this start. Call it before the node contacts its peers. */
  async countStart(): Promise<void> {
    const number = this.#current.starts + 1;
    const ids = [newStartId(), ...this.#current.startIds].slice(0, MAX_START_IDS);
    try {
      const isTraceable = await this.change((identity) => ({
        ...identity,
        starts: number,
        startIds: ids,
      }));
      // If renames change the inode, a version that supports only format 1 rewrites the identity without the number.
      this.#start = isTraceable || this.#current.level > 0 ? { number, ids } : null;
    } catch (error) {
      if (!isOutOfSpace(error)) {
        throw error;
      }
    }
  }

  /**
   * Updates the identity. `current` reflects the change once it is durable. Resolves with whether
   * copies can be detected.
   */
  change(change: (identity: KeptIdentity) => KeptIdentity): Promise<boolean> {
    return this.#enqueue(() => this.#write(change(this.#current)));
  }

  /**
   * Starts adopting another member's history id, which is allowed only if this directory has never
   * been part of a cluster. Returns false if it is known to have its own history.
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
    if ((await readVotes(this.#fileSystem, this.#directory)) === "some") {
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

  /** Resolves when no write is in flight. */
  close(): Promise<void> {
    return this.#changing;
  }
}

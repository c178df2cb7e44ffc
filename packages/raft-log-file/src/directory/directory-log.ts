import { join } from "node:path";
import { isError } from "@dt/codec/internal";
import {
  type EntryBatch,
  type HeardCommit,
  type LogState,
  type RemovedEnd,
  KNOWN_FEATURE_LEVEL,
} from "@dt/raft";
import { noSpace } from "../append/write-failure.ts";
import { FileLog, type FileLogLocation } from "../file-log.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { isOutOfFiles, isOutOfSpace, LogError } from "../log-error.ts";
import type { FileLogOptions } from "../options.ts";
import type { SharedJournal } from "../journal/shared-journal.ts";
import { HeardCommitFile, type HeardCommitFiles } from "./heard-commit-file.ts";
import type { PeerRegistry } from "./peer-registry.ts";
import { backgroundOf } from "../fs/background.ts";

/** The location of a log and its callbacks into the data directory. */
export interface DirectoryLogLocation extends FileLogLocation {
  readonly heardFiles: HeardCommitFiles;
  /** Whether the group has nothing open and no newer log instance. */
  readonly isFree: (log: FileLog) => boolean;
  /** Called after the log was removed, so that the directory can forget the group. */
  readonly onRemoved: () => void;
}

/** A log in a data directory. It also stores the state that protects a group from members that have lost their data. */
export class DirectoryLog extends FileLog {
  readonly stores: PeerRegistry;
  readonly #location: DirectoryLogLocation;
  readonly #fileSystem: FileSystem;
  /** A log without syncs may lose committed entries, so a stored commit index could block the group. */
  readonly #keepsHeard: boolean;
  #heard: HeardCommitFile | null = null;
  #opening: Promise<LogState> | null = null;
  #ending: Promise<void> | null = null;
  #isEnded = false;

  constructor(
    location: DirectoryLogLocation,
    options: FileLogOptions,
    fileSystem: FileSystem,
    journal: SharedJournal,
    stores: PeerRegistry,
  ) {
    super(location, options, fileSystem, undefined, journal);
    this.#location = location;
    this.#fileSystem = backgroundOf(fileSystem);
    this.#keepsHeard = options.durability !== "os";
    this.stores = stores;
  }

  get level(): number {
    return this.stores.level;
  }

  async raiseLevel(level: number): Promise<void> {
    try {
      await this.stores.raiseLevel(level);
    } catch (error) {
      if (isError(error) && isOutOfSpace(error)) {
        throw noSpace(this.#location.directory, error);
      }
      throw error;
    }
  }

  override open(): Promise<LogState> {
    this.#opening = this.#open().catch((error: unknown) => {
      throw isOutOfFiles(error) ? noSpace(this.#location.directory, error as Error) : error;
    });
    return this.#opening;
  }

  async #open(): Promise<LogState> {
    if (this.level > KNOWN_FEATURE_LEVEL) {
      const file = join(this.#location.directory, "..", "identity");
      const fault = { file, version: 1 + this.level, supported: 1 + KNOWN_FEATURE_LEVEL };
      throw new LogError({ code: "DT_LOG_FORMAT", ...fault });
    }
    const state = await super.open();
    if (this.#keepsHeard) {
      this.#heard = await this.#openHeard();
    }
    return this.#withHeard(state);
  }

  override async repair(batches: readonly EntryBatch[]): Promise<LogState> {
    return this.#withHeard(await super.repair(batches));
  }

  override async cutDamage(): Promise<LogState> {
    return this.#withHeard(await super.cutDamage());
  }

  keepHeardCommit(heard: HeardCommit): void {
    this.#heard?.keep(heard);
  }

  /** True once the log and all its files are closed. */
  override get isClosed(): boolean {
    return super.isClosed && this.#isEnded;
  }

  /** Also waits for a removal in progress. */
  override close(): Promise<void> {
    this.#ending ??= this.#end();
    return this.#ending.then(() => super.close());
  }

  override async remove(isOnly = false, leaderEnd?: RemovedEnd): Promise<void> {
    const { isFree, onRemoved } = this.#location;
    if (!isFree(this)) {
      throw this.inUse();
    }
    await super.remove(isOnly, leaderEnd);
    onRemoved();
  }

  async #end(): Promise<void> {
    try {
      await super.close();
    } finally {
      await this.#opening?.catch(() => {}); // The caller of `open` received the error.
      const heard = this.#heard;
      this.#heard = null;
      await heard?.close();
      this.#isEnded = true;
    }
  }

  async #openHeard(): Promise<HeardCommitFile> {
    const { directory, heardFiles } = this.#location;
    try {
      return await HeardCommitFile.open(this.#fileSystem, heardFiles, directory, this.#location);
    } catch (error) {
      await super.close();
      throw error;
    }
  }

  #withHeard(state: LogState): LogState {
    return this.#heard === null ? state : { ...state, heardCommit: this.#heard.latest };
  }
}

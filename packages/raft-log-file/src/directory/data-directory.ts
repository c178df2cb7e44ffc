import { dirname, join, resolve } from "node:path";
import { definedFields, is, errorCodeOf } from "@dt/codec/internal";
import { migrateBundles } from "../bundles/migrate-bundles.ts";
import { DirectoryLock } from "./directory-lock.ts";
import { DirectoryLog } from "./directory-log.ts";
import { closeAll } from "../fs/file-io.ts";
import type { FileLog } from "../file-log.ts";
import type { FileSystem } from "../fs/file-system.ts";
import {
  checkOriginal,
  checkOwner,
  HISTORY_ID_BYTES,
  type Identity,
  type KeptIdentity,
  MAX_CLUSTER_ID_BYTES,
  newIdentity,
  publicPart,
  readStoredIdentity,
  writeIdentity,
} from "./identity-file.ts";
import { HeardCommitFiles } from "./heard-commit-file.ts";
import { ensureDirectory } from "./log-directory.ts";
import { checker, LogError } from "../log-error.ts";
import { OwnIdentity } from "./own-identity.ts";
import { PeerRegistry } from "./peer-registry.ts";
import { storedGroups } from "./stored-groups.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";
import type { FileLogOptions } from "../options.ts";
import { FileSnapshotStore } from "../snapshot/file-snapshot-store.ts";
import type { SnapshotStoreOptions } from "../snapshot/snapshot-options.ts";
import { type JournalReport, replayJournal } from "../journal/replay-journal.ts";
import { SharedJournal, type SharedJournalOptions } from "../journal/shared-journal.ts";

export interface DataDirectoryOptions {
  readonly path: string;
  /** At most 255 bytes of UTF-8. */
  readonly clusterId: string;
  /** 1 to 2^32 - 1. */
  readonly nodeId: number;
  /**
   * The history that the directory belongs to: 16 random bytes, the same in every directory that one restore of a backup
   * makes. Given with a new directory, and compared with that of one that is there. Default: the one that is there.
   */
  readonly historyId?: Buffer;
}

export interface DataDirectoryDeps {
  readonly fileSystem: FileSystem;
  /** Takes the directory for one owner; throws DT_LOG_IN_USE when it has one. */
  readonly lock: (path: string) => Promise<{ release(): Promise<void> }>;
  /** When flushes of several logs share a sync; the defaults where this is left out. */
  readonly journal?: SharedJournalOptions;
}

const NODE_DEPS: DataDirectoryDeps = {
  fileSystem: nodeFileSystem,
  lock: (path) => DirectoryLock.acquire(path),
};

/** A node's data directory: its identity, the lock on it, and the logs of its groups. */
export class DataDirectory {
  readonly path: string;
  /** The stores that other members came with: the `stores` of a `RaftServer`. */
  readonly peers: PeerRegistry;
  readonly #own: OwnIdentity;
  readonly #fileSystem: FileSystem;
  readonly #lock: { release(): Promise<void> };
  readonly #journal: SharedJournal;
  readonly #heardFiles: HeardCommitFiles;
  /** What a crash had left in the journal and in bundles, and what became of it; null for nothing. */
  readonly recovered: JournalReport | null;
  readonly #logs = new Map<number, FileLog>();
  readonly #snapshots = new Map<number, FileSnapshotStore>();
  #closing: Promise<void> | null = null;

  private constructor(
    path: string,
    own: OwnIdentity,
    peers: PeerRegistry,
    fileSystem: FileSystem,
    lock: { release(): Promise<void> },
    recovered: JournalReport | null,
    journal: SharedJournal,
  ) {
    this.path = path;
    this.#own = own;
    this.peers = peers;
    this.#fileSystem = fileSystem;
    this.#lock = lock;
    this.recovered = recovered;
    this.#journal = journal;
    this.#heardFiles = new HeardCommitFiles(fileSystem);
  }

  /**
   * Opens a directory, or makes it. Throws DT_LOG_IDENTITY, DT_LOG_CLONED, DT_LOG_FORMAT or DT_LOG_CORRUPT
   * before anything is changed; DT_LOG_IN_USE, DT_LOG_LOCK, DT_LOG_OPTIONS, DT_LOG_IO.
   */
  static async open(
    options: DataDirectoryOptions,
    deps: Partial<DataDirectoryDeps> = {},
  ): Promise<DataDirectory> {
    checker.check(options, RULES);
    const { clusterId, nodeId, historyId = null } = options;
    const {
      fileSystem,
      lock: takeLock,
      journal: journalOptions,
    } = { ...NODE_DEPS, ...definedFields(deps) };
    const path = resolve(options.path);
    const before = await readStoredIdentity(fileSystem, path);
    if (before !== null) {
      checkOwner(path, before, clusterId, nodeId, historyId);
      checkOriginal(path, before);
    }
    await ensureDirectory(fileSystem, path);
    if (before === null) {
      await keepName(fileSystem, path);
    }
    const lock = await takeLock(path);
    try {
      // Read again: somebody may have made it before the lock was ours.
      const identity = await findOrMake(fileSystem, path, options);
      const { storeId } = identity;
      const recovered = await recoverShared(fileSystem, path, storeId);
      const journal = new SharedJournal(fileSystem, path, storeId, journalOptions);
      const own = new OwnIdentity(fileSystem, path, identity);
      const peers = await PeerRegistry.open(fileSystem, path, own);
      await own.countStart();
      return new DataDirectory(path, own, peers, fileSystem, lock, recovered, journal);
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  get identity(): Identity {
    return publicPart(this.#own.current);
  }

  /**
   * Notes that a group has reached a level, durably: from 1 on, programs that know no levels refuse the directory. A
   * lower one than before changes nothing.
   */
  raiseLevel(level: number): Promise<void> {
    return this.peers.raiseLevel(level);
  }

  /** Syncs that flushes of several logs shared so far, and those flushes. */
  get sharedSyncs(): { readonly syncs: number; readonly flushes: number } {
    return { syncs: this.#journal.waves, flushes: this.#journal.sharedFlushes };
  }

  /**
   * The groups that have a log here, ascending; not those whose log was removed. None of them is opened. Rejects with
   * the system's error.
   */
  groups(): Promise<number[]> {
    return storedGroups(this.#fileSystem, this.path);
  }

  /** A group's log, to be opened by its user. Throws DT_LOG_IN_USE while an earlier one is not closed, and DT_LOG_OPTIONS. */
  log(groupId: number, options: FileLogOptions = {}): FileLog {
    const directory = this.#directoryOf(groupId);
    const earlier = this.#logs.get(groupId);
    if (earlier !== undefined && !earlier.isClosed) {
      throw new LogError({ code: "DT_LOG_IN_USE", directory, pid: process.pid });
    }
    const { storeId } = this.identity;
    const isFree = (asking: FileLog): boolean =>
      (this.#logs.get(groupId) ?? asking) === asking &&
      this.#snapshots.get(groupId)?.isClosed !== false;
    const onRemoved = (): void => {
      this.#logs.delete(groupId);
      if (this.#snapshots.get(groupId)?.isClosed === true) {
        this.#snapshots.delete(groupId);
      }
    };
    const heardFiles = this.#heardFiles;
    const location = { directory, groupId, storeId, heardFiles, isFree, onRemoved };
    const log = new DirectoryLog(location, options, this.#fileSystem, this.#journal, this.peers);
    this.#logs.set(groupId, log);
    return log;
  }

  /** A group's snapshots, to be opened by their user. Throws DT_LOG_IN_USE while an earlier store is not closed. */
  snapshots(groupId: number, options: SnapshotStoreOptions = {}): FileSnapshotStore {
    const directory = this.#directoryOf(groupId);
    const earlier = this.#snapshots.get(groupId);
    if (earlier !== undefined && !earlier.isClosed) {
      throw new LogError({ code: "DT_LOG_IN_USE", directory, pid: process.pid });
    }
    const { storeId } = this.identity;
    const store = new FileSnapshotStore({ directory, groupId, storeId }, options, this.#fileSystem);
    this.#snapshots.set(groupId, store);
    return store;
  }

  /** Closes the logs and snapshot stores that are open and lets go of the directory. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #directoryOf(groupId: number): string {
    if (this.#closing !== null) {
      throw new LogError({ code: "DT_LOG_CLOSED", directory: this.path });
    }
    if (!Number.isInteger(groupId) || groupId < 1 || groupId > 0xffff_ffff) {
      const problems = [`groupId: ${groupId} is not an integer from 1 to 4294967295`];
      throw new LogError({ code: "DT_LOG_OPTIONS", problems });
    }
    return join(this.path, String(groupId));
  }

  async #close(): Promise<void> {
    const users = [...this.#logs.values(), ...this.#snapshots.values()];
    const closing = users.map((user) => user.close());
    await Promise.allSettled(closing); // All of them, before another owner may come.
    await closeAll([
      ...closing.map((each) => () => each),
      () => this.#heardFiles.close(),
      () => this.#journal.close(),
      () => this.peers.close(),
      () => this.#own.close(),
      () => this.#lock.release(),
    ]);
  }
}

/** The journal first: its files give back space that the bundles need. */
async function recoverShared(
  fileSystem: FileSystem,
  path: string,
  storeId: Buffer,
): Promise<JournalReport | null> {
  const report = await replayJournal(fileSystem, path, storeId);
  const bundles = await migrateBundles(fileSystem, path, storeId);
  if (bundles === null) {
    return report;
  }
  const { copied = 0, damagedGroups = [], brokenFiles = [] } = report ?? {};
  return {
    copied,
    damagedGroups: [...new Set([...damagedGroups, ...bundles.damagedGroups])],
    brokenFiles: [...brokenFiles, ...bundles.brokenFiles],
  };
}

/**
 * Makes the name of a directory without an identity durable: whoever made it may have died, or failed, before it was.
 * Where the directory above may be passed and not read, it was made by somebody else.
 */
async function keepName(fileSystem: FileSystem, path: string): Promise<void> {
  try {
    await fileSystem.syncDirectory(dirname(path));
  } catch (error) {
    if (errorCodeOf(error) !== "EACCES") {
      throw error;
    }
  }
}

/** Of a directory that is locked: what is there, or a new one. */
async function findOrMake(
  fileSystem: FileSystem,
  path: string,
  options: DataDirectoryOptions,
): Promise<KeptIdentity> {
  const { clusterId, nodeId, historyId = null } = options;
  const found = await readStoredIdentity(fileSystem, path);
  if (found === null) {
    await requireNoData(fileSystem, path);
    const made = newIdentity(clusterId, nodeId, historyId);
    await writeIdentity(fileSystem, path, made);
    return made;
  }
  checkOwner(path, found, clusterId, nodeId, historyId);
  checkOriginal(path, found);
  return found;
}

/** A new identity would disown the data that is here. Throws DT_LOG_CORRUPT then. */
async function requireNoData(fileSystem: FileSystem, path: string): Promise<void> {
  const names = await fileSystem.list(path);
  const hasData =
    names.some((name) => /^(peers|journal-(0|1|life)|bundles(-life)?)$/.test(name)) ||
    (await storedGroups(fileSystem, path)).length > 0;
  if (hasData) {
    const reason = "the identity is missing in a directory with data";
    const file = join(path, "identity");
    throw new LogError({ code: "DT_LOG_CORRUPT", file, offset: 0, index: 0, reason });
  }
}

const RULES = {
  path: is.matching("a path", (path) => path !== ""),
  clusterId: is.matching(
    `a string of up to ${MAX_CLUSTER_ID_BYTES} bytes`,
    (id: string) => Buffer.byteLength(id) <= MAX_CLUSTER_ID_BYTES,
  ),
  nodeId: is.integer(1, 0xffff_ffff),
  historyId: is.optional(is.matching(`${HISTORY_ID_BYTES} random bytes`, isHistoryId)),
};

function isHistoryId(id: Buffer): boolean {
  return Buffer.isBuffer(id) && id.length === HISTORY_ID_BYTES && id.some((byte) => byte !== 0);
}

import { dirname, join, resolve } from "node:path";
import { definedFields, is, errorCodeOf, ANY, type OptionRules } from "@dt/codec/internal";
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

/** The location and owner of a data directory. */
export interface DataDirectoryOptions {
  /** The directory. It is created if it is missing. */
  readonly path: string;
  /** At most 255 bytes of UTF-8. */
  readonly clusterId: string;
  /** 1 to 2^32 - 1. */
  readonly nodeId: number;
  /**
   * Identifies a restore from backup: 16 random bytes, shared by all directories of that restore. It is
   * stored in a new directory and checked against an existing one. Default: the stored id.
   */
  readonly historyId?: Buffer;
}

/** Replaceable dependencies of a data directory, mainly for tests. */
export interface DataDirectoryDeps {
  readonly fileSystem: FileSystem;
  /** Locks the directory. Throws DT_LOG_IN_USE if it is already locked. */
  readonly lock: (path: string) => Promise<{ release(): Promise<void> }>;
  /** Controls when the flushes of several logs share a sync. Omit it to use the defaults. */
  readonly journal?: SharedJournalOptions;
}

const NODE_DEPS: DataDirectoryDeps = {
  fileSystem: nodeFileSystem,
  lock: (path) => DirectoryLock.acquire(path),
};

/** A node's data directory: its identity, its lock, and the logs and snapshots of its groups. */
export class DataDirectory {
  readonly path: string;
  /** The store ids of the other members. Pass it as the `stores` option of a `RaftServer`. */
  readonly peers: PeerRegistry;
  /** The file system that the directory was opened on. @internal */
  readonly fileSystem: FileSystem;
  readonly #own: OwnIdentity;
  readonly #lock: { release(): Promise<void> };
  readonly #journal: SharedJournal;
  readonly #heardFiles: HeardCommitFiles;
  /** The result of replaying the journal and bundles after a crash, or null if there was nothing to replay. */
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
    this.fileSystem = fileSystem;
    this.#lock = lock;
    this.recovered = recovered;
    this.#journal = journal;
    this.#heardFiles = new HeardCommitFiles(fileSystem);
  }

  /**
   * Opens or creates a data directory. Throws DT_LOG_IDENTITY, DT_LOG_CLONED, DT_LOG_FORMAT or
   * DT_LOG_CORRUPT before changing anything. Also throws DT_LOG_IN_USE, DT_LOG_LOCK, DT_LOG_OPTIONS and
   * DT_LOG_IO.
   *
   * Directories get mode 0700 and files 0600. It removes other users' access from existing files, and from
   * the directory unless that contains unrelated files.
   */
  static async open(
    options: DataDirectoryOptions,
    deps: Partial<DataDirectoryDeps> = {},
  ): Promise<DataDirectory> {
    checker.checkOptions(deps, { fileSystem: ANY, lock: ANY, journal: ANY });
    checker.checkOptions(options, RULES);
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
      // Read the identity again, because another process may have created it before the lock was acquired.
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
   * Durably records that a group has reached a feature level. From level 1 on, versions without
   * feature levels reject the directory. A lower level than the stored one has no effect.
   */
  raiseLevel(level: number): Promise<void> {
    return this.peers.raiseLevel(level);
  }

  /** The number of shared journal syncs so far, and the number of flushes that they covered. */
  get sharedSyncs(): { readonly syncs: number; readonly flushes: number } {
    return { syncs: this.#journal.waves, flushes: this.#journal.sharedFlushes };
  }

  /**
   * Returns the ids of the groups that have a log here, in ascending order, excluding removed logs.
   * Opens no log. Rejects with the system error.
   */
  groups(): Promise<number[]> {
    return storedGroups(this.fileSystem, this.path);
  }

  /**
   * Returns a group's log, which the caller must open. Throws DT_LOG_IN_USE if an earlier instance
   * is not closed, and DT_LOG_OPTIONS.
   */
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
    const log = new DirectoryLog(location, options, this.fileSystem, this.#journal, this.peers);
    this.#logs.set(groupId, log);
    return log;
  }

  /**
   * Returns a group's snapshot store, which the caller must open. Throws DT_LOG_IN_USE if an
   * earlier instance is not closed.
   */
  snapshots(groupId: number, options: SnapshotStoreOptions = {}): FileSnapshotStore {
    const directory = this.#directoryOf(groupId);
    const earlier = this.#snapshots.get(groupId);
    if (earlier !== undefined && !earlier.isClosed) {
      throw new LogError({ code: "DT_LOG_IN_USE", directory, pid: process.pid });
    }
    const { storeId } = this.identity;
    const store = new FileSnapshotStore({ directory, groupId, storeId }, options, this.fileSystem);
    this.#snapshots.set(groupId, store);
    return store;
  }

  /** Closes the open logs and snapshot stores and releases the lock. Idempotent. */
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
    await Promise.allSettled(closing); // Wait for all of them before the lock is released.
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

/** Replays the journal first, because removing its files frees space that the bundles need. */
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
 * Syncs the ancestors of a directory without an identity, because their creator may have crashed before doing so. An unreadable
 * parent means that another user created the directory. Higher ancestors may also be on a file system that cannot sync.
 */
async function keepName(fileSystem: FileSystem, path: string): Promise<void> {
  for (let at = path; dirname(at) !== at; at = dirname(at)) {
    try {
      await fileSystem.syncDirectory(dirname(at));
    } catch (error) {
      const code = errorCodeOf(error);
      if (at === path ? code !== "EACCES" : code === "EIO") {
        throw error;
      }
      return;
    }
  }
}

/** Reads or creates the identity of a locked directory. */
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

/** Throws DT_LOG_CORRUPT if the directory has data, which a new identity would orphan. */
async function requireNoData(fileSystem: FileSystem, path: string): Promise<void> {
  const names = await fileSystem.list(path);
  const hasData =
    names.some((name) => /^(peers|journal-(0|1|life)|bundles(-life)?)$/.test(name)) ||
    (await storedGroups(fileSystem, path)).length > 0;
  if (hasData) {
    const reason = "the directory contains data but its identity file is missing";
    const file = join(path, "identity");
    throw new LogError({ code: "DT_LOG_CORRUPT", file, offset: 0, index: 0, reason });
  }
}

const RULES: OptionRules<DataDirectoryOptions> = {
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

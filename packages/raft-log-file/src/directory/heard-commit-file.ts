import { crc32 } from "@dt/codec";
import { readUint64, writeUint64, unlessMissing } from "@dt/codec/internal";
import type { HeardCommit } from "@dt/raft";
import { join } from "node:path";
import { readInto, readSmallFile, removeIfThere, syncFile, writeFrom } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { isOutOfSpace } from "../log-error.ts";
import { FileCache } from "../read/file-cache.ts";
import { SalvagedFile } from "../fs/salvaged-file.ts";

const NAME = "heard-commit";
/** The received commit index, and optionally the node's own. Earlier versions use only the first record. */
const RECORD_BYTES = 64;
const FORMAT_VERSION = 1;
const MAGIC = "DTRFTCOM";
const CRC_AT = RECORD_BYTES - 4;
const INTERVAL_MS = 1000;
const OWN_INTERVAL_MS = 100;
/**
 * The average interval between writes across a data directory. A thousand writes per second would
 * use a tenth of a core.
 */
const SPACING_MS = 10;
/** The maximum number of these files that are kept open. */
const OPEN_FILES = 1024;

const NOTHING: HeardCommit = Object.freeze({ index: 0, term: 0 });

/**
 * Stores the highest commit index that this node has received from a group's leader. The file is overwritten in place
 * at most once per second, or ten times with `own`, and less often with more than 100 active groups. Only the first `own` is synced, so it does not slow
 * the log. A missing or torn file means that no index is known. Layout in docs/internals/log-format.md.
 */
export class HeardCommitFile {
  readonly #files: HeardCommitFiles;
  readonly #path: string;
  readonly #identity: LogIdentity;
  #written: HeardCommit;
  #latest: HeardCommit;
  /** After a power loss, an old `own` makes a recovery repeat messages, whereas none would make it skip some. */
  #hasSyncedOwn = false;
  #nextMs = 0;
  /** The time of its next write slot, or null if it is not waiting for one. */
  #turnMs: number | null = null;
  #timer: NodeJS.Timeout | undefined;
  #writing: Promise<void> = Promise.resolve();

  private constructor(
    files: HeardCommitFiles,
    path: string,
    identity: LogIdentity,
    found: HeardCommit,
  ) {
    this.#files = files;
    this.#path = path;
    this.#identity = identity;
    this.#written = found;
    this.#latest = found;
  }

  /** The group's directory must exist. */
  static async open(
    fileSystem: FileSystem,
    files: HeardCommitFiles,
    groupDirectory: string,
    identity: LogIdentity,
  ): Promise<HeardCommitFile> {
    const path = join(groupDirectory, NAME);
    const found = await read(fileSystem, path, identity);
    if (found === null) {
      await createEmpty(fileSystem, groupDirectory);
    }
    return new HeardCommitFile(files, path, identity, found ?? NOTHING);
  }

  get latest(): HeardCommit {
    return this.#latest;
  }

  /** Records a commit index. Writes are rate-limited, so it can be called at any frequency. */
  keep(heard: HeardCommit, nowMs: number = performance.now()): void {
    this.#latest = heard;
    if (!this.#isDirty()) {
      return;
    }
    const dueMs =
      nowMs < this.#nextMs ? this.#nextMs : (this.#turnMs ??= this.#files.nextTurnMs(nowMs));
    if (nowMs >= dueMs) {
      this.#turnMs = null;
      this.#nextMs = nowMs + (heard.own === undefined ? INTERVAL_MS : OWN_INTERVAL_MS);
      this.#write();
    } else if (heard.own !== undefined) {
      // A group that becomes quiescent makes its next call seconds later.
      this.#timer ??= setTimeout(() => {
        this.#timer = undefined;
        this.keep(this.#latest);
      }, dueMs - nowMs).unref();
    }
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    if (this.#isDirty()) {
      this.#write();
    }
    await this.#writing;
    await this.#files.release(this.#path);
  }

  #isDirty(): boolean {
    const { index, own } = this.#written;
    const latest = this.#latest;
    return latest.index > index || (latest.own !== undefined && latest.own.index !== own?.index);
  }

  #write(): void {
    const heard = this.#latest;
    this.#written = heard;
    const records = heard.own === undefined ? [heard] : [heard, heard.own];
    const bytes = Buffer.concat(records.map((record) => encode(this.#identity, record)));
    // A failure is harmless: the next write includes the index, or the leader sends it again.
    this.#writing = this.#writing
      .then(() =>
        this.#files.with(this.#path, async (file) => {
          await writeFrom(file, bytes, 0, bytes.length, 0);
          if (!this.#hasSyncedOwn && (heard.own?.index ?? 0) > 0) {
            await syncFile(file);
            this.#hasSyncedOwn = true;
          }
        }),
      )
      .catch(() => {});
  }
}

/** Caches the open files of all groups in a data directory and schedules their writes. */
export class HeardCommitFiles extends FileCache {
  #lastTurnMs = -Infinity;

  constructor(fileSystem: FileSystem) {
    super(fileSystem, OPEN_FILES, (path) => openOrCreate(fileSystem, path));
  }

  /** Returns the time of the next write slot. Unused slots of the last second are still available. */
  nextTurnMs(nowMs: number): number {
    this.#lastTurnMs = Math.max(this.#lastTurnMs, nowMs - INTERVAL_MS) + SPACING_MS;
    return this.#lastTurnMs;
  }
}

/** Call it when a log is removed. Otherwise the group would wait for entries that it no longer needs. */
export function removeHeardCommit(fileSystem: FileSystem, groupDirectory: string): Promise<void> {
  return removeIfThere(fileSystem, join(groupDirectory, NAME));
}

/** The file is created after the status, so it shows that the group had one. */
export async function hasHeardCommit(
  fileSystem: FileSystem,
  groupDirectory: string,
): Promise<boolean> {
  return (await readSmallFile(fileSystem, join(groupDirectory, NAME))) !== null;
}

/** See `hasHeardCommit`. A full disk is ignored, so that the log still opens. */
async function createEmpty(fileSystem: FileSystem, groupDirectory: string): Promise<void> {
  try {
    await (await fileSystem.open(join(groupDirectory, NAME), "create")).close();
    await fileSystem.syncDirectory(groupDirectory);
  } catch (error) {
    if (!isOutOfSpace(error)) {
      throw error;
    }
  }
}

async function openOrCreate(fileSystem: FileSystem, path: string): Promise<StoredFile> {
  return (
    (await unlessMissing(() => fileSystem.open(path, "write"))) ?? fileSystem.open(path, "create")
  );
}

/** Returns null if the file is missing. */
async function read(
  fileSystem: FileSystem,
  path: string,
  identity: LogIdentity,
): Promise<HeardCommit | null> {
  // Unlike an open for reading, this does not wait until file descriptors are free.
  const file = await unlessMissing(() => fileSystem.open(path, "write"));
  if (file === null) {
    return null;
  }
  try {
    const bytes = Buffer.alloc(2 * RECORD_BYTES);
    await readInto(new SalvagedFile(file), bytes, 0, bytes.length, 0);
    const heard = decode(identity, bytes.subarray(0, RECORD_BYTES)) ?? NOTHING;
    const own = decode(identity, bytes.subarray(RECORD_BYTES));
    return own === null ? heard : { ...heard, own };
  } finally {
    await file.close();
  }
}

/** Returns null for a missing or torn record. */
function decode(identity: LogIdentity, bytes: Buffer): HeardCommit | null {
  if (crc32(bytes, 0, CRC_AT) !== bytes.readUInt32BE(CRC_AT)) {
    return null;
  }
  const entryTerm = readUint64(bytes, 48);
  const commit = { index: readUint64(bytes, 32), term: readUint64(bytes, 40) };
  const heard = entryTerm === 0 ? commit : { ...commit, entryTerm };
  return encode(identity, heard).equals(bytes) ? heard : null;
}

function encode({ groupId, storeId }: LogIdentity, heard: HeardCommit): Buffer {
  const bytes = Buffer.alloc(RECORD_BYTES);
  bytes.write(MAGIC, "latin1");
  bytes.writeUInt32BE(FORMAT_VERSION, 8);
  bytes.writeUInt32BE(groupId, 12);
  storeId.copy(bytes, 16);
  writeUint64(bytes, 32, heard.index);
  writeUint64(bytes, 40, heard.term);
  writeUint64(bytes, 48, heard.entryTerm ?? 0);
  bytes.writeUInt32BE(crc32(bytes, 0, CRC_AT), CRC_AT);
  return bytes;
}

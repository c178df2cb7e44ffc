import { crc32, readUint64, writeUint64 } from "@dt/codec";
import { unlessMissing } from "@dt/codec/internal";
import type { HeardCommit } from "@dt/raft";
import { join } from "node:path";
import { readInto, readSmallFile, removeIfThere, writeFrom } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { isOutOfSpace } from "../log-error.ts";
import { FileCache } from "../read/file-cache.ts";

const NAME = "heard-commit";
const FILE_BYTES = 64;
const FORMAT_VERSION = 1;
const MAGIC = "DTRFTCOM";
const CRC_AT = FILE_BYTES - 4;
const INTERVAL_MS = 1000;
/** Between two writes of a data directory, on average. A thousand a second would take a tenth of a core. */
const SPACING_MS = 10;
/** Of the groups that write, and so hear of commits, the most that need not open their file for it. */
const OPEN_FILES = 1024;

const NOTHING: HeardCommit = Object.freeze({ index: 0, term: 0 });

/**
 * The highest commit index that a leader told this node of a group. Written over in place once a second at most, less often
 * where more than a hundred groups hear of commits, and never synced: it costs the log nothing. One that is missing or torn says that nothing was heard. Layout in docs/internals/log-format.md.
 */
export class HeardCommitFile {
  readonly #files: HeardCommitFiles;
  readonly #path: string;
  readonly #identity: LogIdentity;
  #written: HeardCommit;
  #latest: HeardCommit;
  #nextMs = 0;
  /** When it may write; null unless it waits for that. */
  #turnMs: number | null = null;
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

  /** Called as often as one likes. */
  keep(heard: HeardCommit, nowMs: number = performance.now()): void {
    this.#latest = heard;
    if (heard.index <= this.#written.index || nowMs < this.#nextMs) {
      return;
    }
    this.#turnMs ??= this.#files.nextTurnMs(nowMs);
    if (nowMs >= this.#turnMs) {
      this.#turnMs = null;
      this.#nextMs = nowMs + INTERVAL_MS;
      this.#write();
    }
  }

  async close(): Promise<void> {
    if (this.#latest.index > this.#written.index) {
      this.#write();
    }
    await this.#writing;
    await this.#files.release(this.#path);
  }

  #write(): void {
    const heard = this.#latest;
    this.#written = heard;
    const bytes = encode(this.#identity, heard);
    // What cannot be written now is written with the next one, or heard again.
    this.#writing = this.#writing
      .then(() => this.#files.with(this.#path, (file) => writeFrom(file, bytes, 0, FILE_BYTES, 0)))
      .catch(() => {});
  }
}

/** The open files of all groups of a data directory, which take turns to write. */
export class HeardCommitFiles extends FileCache {
  #lastTurnMs = -Infinity;

  constructor(fileSystem: FileSystem) {
    super(fileSystem, OPEN_FILES, (path) => openOrCreate(fileSystem, path));
  }

  /** When the group that asks may write. Turns that nobody took in the last second are still free. */
  nextTurnMs(nowMs: number): number {
    this.#lastTurnMs = Math.max(this.#lastTurnMs, nowMs - INTERVAL_MS) + SPACING_MS;
    return this.#lastTurnMs;
  }
}

/** Of a group whose log is removed: it would wait for entries that nobody expects of it. */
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

/** See `hasHeardCommit`. A log also opens on a full disk. */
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

/** Null if the file is missing. */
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
    const bytes = Buffer.alloc(FILE_BYTES);
    await readInto(file, bytes, 0, FILE_BYTES, 0);
    const entryTerm = readUint64(bytes, 48);
    const commit = { index: readUint64(bytes, 32), term: readUint64(bytes, 40) };
    const heard = entryTerm === 0 ? commit : { ...commit, entryTerm };
    return encode(identity, heard).equals(bytes) ? heard : NOTHING;
  } finally {
    await file.close();
  }
}

function encode({ groupId, storeId }: LogIdentity, heard: HeardCommit): Buffer {
  const bytes = Buffer.alloc(FILE_BYTES);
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

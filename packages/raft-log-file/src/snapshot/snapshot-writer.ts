import { randomBytes } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { errorCodeOf } from "@dt/codec/internal";
import type { SnapshotMeta, SnapshotWriter } from "@dt/raft";
import { syncFile, writeFrom } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { SALT_BYTES } from "../format/segment-header.ts";
import {
  BLOCK_BYTES,
  BLOCK_CONTENT_BYTES,
  BLOCK_HEADER_BYTES,
  blockSeed,
  sealBlock,
} from "../format/snapshot-block.ts";
import { encodeSnapshotMeta } from "../format/snapshot-meta.ts";
import { isOutOfSpace, LogError } from "../log-error.ts";
import {
  dataPath,
  metaPath,
  removeUnfinished,
  unfinishedPath,
  type StoredSnapshot,
} from "./snapshot-directory.ts";
import { SnapshotError } from "./snapshot-error.ts";

/** Blocks written and synced at a time: 256 KiB. Log syncs queue behind them. */
const STAGED_BLOCKS = 4;
/** The same for an urgent snapshot: 2 MiB, without pauses. */
const URGENT_BLOCKS = 32;
/** The writer pauses for as long as it kept the disk busy, within these bounds, to leave time for the logs. */
const REST_MIN_MS = 5;
const REST_MAX_MS = 100;

export interface SnapshotWriterContext {
  readonly fileSystem: FileSystem;
  readonly identity: LogIdentity;
  readonly meta: Omit<SnapshotMeta, "byteLength">;
  /** The path of the finished snapshot. */
  readonly path: string;
  readonly generation: number;
  /** Makes the snapshot visible by renaming it and syncing the parent directory. */
  readonly publish: (snapshot: StoredSnapshot) => Promise<void>;
  /** Called once, when writing has ended. */
  readonly onEnded: () => void;
}

/** Writes a snapshot under its temporary name. */
export class FileSnapshotWriter implements SnapshotWriter {
  readonly #context: SnapshotWriterContext;
  readonly #salt: Buffer = randomBytes(SALT_BYTES);
  readonly #seed: number = blockSeed(this.#salt);
  #staged: Buffer = Buffer.allocUnsafeSlow(STAGED_BLOCKS * BLOCK_BYTES);
  #file: StoredFile | null = null;
  /** Blocks already in the file. */
  #writtenBlocks = 0;
  /** Content bytes in `#staged`. */
  #stagedBytes = 0;
  /** Milliseconds that the disk was busy since the last pause. */
  #busyMs = 0;
  #state: "writing" | "finished" | "aborted" = "writing";
  #finishing: Promise<SnapshotMeta> | null = null;
  #aborting: Promise<void> | null = null;
  /** The call in flight, which an abort waits for. */
  #running: Promise<unknown> = Promise.resolve();

  constructor(context: SnapshotWriterContext) {
    this.#context = context;
  }

  get position(): number {
    return this.#writtenBlocks * BLOCK_CONTENT_BYTES + this.#stagedBytes;
  }

  /** Creates the directory and the data file. */
  open(): Promise<void> {
    return this.#guard(async (temporary) => {
      await this.#context.fileSystem.makeDirectory(temporary);
      this.#file = await this.#context.fileSystem.open(dataPath(temporary), "create");
    });
  }

  write(chunk: Buffer, isUrgent: boolean = false): Promise<void> {
    return this.#guard(async () => {
      const blocks = isUrgent ? URGENT_BLOCKS : STAGED_BLOCKS;
      if (this.#staged.length < blocks * BLOCK_BYTES) {
        this.#staged = Buffer.concat([this.#staged], blocks * BLOCK_BYTES);
      }
      for (let at = 0; at < chunk.length;) {
        const inBlock = this.#stagedBytes % BLOCK_CONTENT_BYTES;
        const block = Math.floor(this.#stagedBytes / BLOCK_CONTENT_BYTES);
        const bytes = Math.min(chunk.length - at, BLOCK_CONTENT_BYTES - inBlock);
        const to = block * BLOCK_BYTES + BLOCK_HEADER_BYTES + inBlock;
        chunk.copy(this.#staged, to, at, at + bytes);
        at += bytes;
        this.#stagedBytes += bytes;
        if (inBlock + bytes === BLOCK_CONTENT_BYTES && block + 1 >= blocks) {
          await this.#writeStaged();
          await this.#rest(isUrgent);
        }
      }
    });
  }

  finish(): Promise<SnapshotMeta> {
    this.#finishing ??= this.#guard((temporary) => this.#finish(temporary));
    return this.#finishing;
  }

  abort(): Promise<void> {
    if (this.#state === "writing") {
      this.#state = "aborted";
      this.#aborting = this.#running.then(() => this.#discard());
    }
    return this.#aborting ?? Promise.resolve();
  }

  async #finish(temporary: string): Promise<SnapshotMeta> {
    const { fileSystem, identity, path, generation, publish, onEnded } = this.#context;
    const meta: SnapshotMeta = { ...this.#context.meta, byteLength: this.position };
    await this.#writeStaged();
    if (meta.byteLength === 0) {
      await syncFile(this.#file as StoredFile);
    }
    await this.#closeFile();
    const bytes = encodeSnapshotMeta({ ...identity, meta, salt: this.#salt });
    const file = await fileSystem.open(metaPath(temporary), "create");
    try {
      await writeFrom(file, bytes, 0, bytes.length, 0);
      await syncFile(file);
    } finally {
      await file.close();
    }
    await fileSystem.syncDirectory(temporary);
    await publish({ meta, path, generation, seed: this.#seed });
    this.#state = "finished";
    onEnded();
    return meta;
  }

  async #writeStaged(): Promise<void> {
    const blocks = Math.ceil(this.#stagedBytes / BLOCK_CONTENT_BYTES);
    if (blocks === 0) {
      return;
    }
    for (let i = 0; i < blocks; i++) {
      const rest = this.#stagedBytes - i * BLOCK_CONTENT_BYTES;
      const contentBytes = Math.min(BLOCK_CONTENT_BYTES, rest);
      sealBlock(this.#staged, i * BLOCK_BYTES, contentBytes, this.#seed, this.#writtenBlocks + i);
    }
    const end = this.#stagedBytes + blocks * BLOCK_HEADER_BYTES;
    const startMs = performance.now();
    const position = this.#writtenBlocks * BLOCK_BYTES;
    await writeFrom(this.#file as StoredFile, this.#staged, 0, end, position);
    this.#writtenBlocks += blocks;
    this.#stagedBytes = 0;
    await syncFile(this.#file as StoredFile);
    this.#busyMs += performance.now() - startMs;
  }

  async #rest(isUrgent: boolean): Promise<void> {
    if (isUrgent) {
      this.#busyMs = 0;
    } else if (this.#busyMs >= REST_MIN_MS) {
      await setTimeout(Math.min(this.#busyMs, REST_MAX_MS));
      this.#busyMs = 0;
    }
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close();
  }

  /** Runs a step. A failure aborts the writer and removes its files. */
  #guard<T>(step: (temporary: string) => Promise<T>): Promise<T> {
    const { path } = this.#context;
    if (this.#state !== "writing") {
      return Promise.reject(new SnapshotError({ code: "DT_SNAPSHOT_CLOSED", directory: path }));
    }
    const temporary = unfinishedPath(path);
    const running = step(temporary).catch(async (error: unknown) => {
      if (this.#state === "writing") {
        this.#state = "aborted";
        this.#aborting = this.#discard();
        await this.#aborting;
      }
      throw snapshotError(error, temporary);
    });
    this.#running = running.catch(() => {}); // The caller receives the error.
    return running;
  }

  /** Files that cannot be removed now are removed by the next open. */
  async #discard(): Promise<void> {
    const temporary = unfinishedPath(this.#context.path);
    await this.#closeFile().catch(() => {});
    await removeUnfinished(this.#context.fileSystem, temporary).catch(() => {});
    this.#context.onEnded();
  }
}

/** Wraps a system error in a `SnapshotError`. Other errors are returned unchanged. */
export function snapshotError(error: unknown, directory: string): unknown {
  if (error instanceof SnapshotError || error instanceof LogError || errorCodeOf(error) === "") {
    return error;
  }
  const cause = error as Error;
  if (isOutOfSpace(cause)) {
    return new SnapshotError({ code: "DT_SNAPSHOT_NO_SPACE", file: directory }, { cause });
  }
  const operation = "syscall" in cause ? String(cause.syscall) : "an operation";
  return new SnapshotError({ code: "DT_SNAPSHOT_IO", file: directory, operation }, { cause });
}

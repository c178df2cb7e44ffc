// Hot path: per bundle. Bench: dt bench groups. No promises but where the log is made.
import { join } from "node:path";
import { BatchBuilder, type BundleHold, type BundleLog, EntryType } from "@dt/raft";
import { FileLog } from "../file-log.ts";
import type { Done, FileSystem } from "../file-system.ts";
import { LogError } from "../log-error.ts";
import { BUNDLES_LIFE_NAME, writeJournalLife } from "../sync/journal-life.ts";
import {
  BUNDLE_LOG_OPTIONS,
  BUNDLES_GROUP_ID,
  BUNDLES_NAME,
  removeBundles,
} from "./bundle-place.ts";
import { FreeSpace } from "./free-space.ts";

/** Bundles that are held; it bounds the memory of the groups that cruise, and the work after a crash. */
const MAX_HELD_BYTES = 192 << 20;
/** The logs of the groups need as much again for what is held, and so does a start after a crash. */
const MIN_FREE_BYTES = 2 * MAX_HELD_BYTES;
const MAX_BATCH_BYTES = 256 << 10;
const RETRY_MS = 2000;
const TERM = 1;

export interface BundleLogPlace {
  readonly fileSystem: FileSystem;
  /** The data directory. */
  readonly path: string;
  readonly storeId: Buffer;
  /** Of the process, see `JournalLife`. */
  readonly life: number;
}

class Hold implements BundleHold {
  readonly groupId: number;
  /** Of the first bundle that it keeps. */
  readonly index: number;
  readonly #log: FileBundleLog;
  readonly #bytesBefore: number;

  constructor(log: FileBundleLog, groupId: number, index: number) {
    this.groupId = groupId;
    this.index = index;
    this.#log = log;
    this.#bytesBefore = log.bytes;
  }

  get fill(): number {
    return (this.#log.bytes - this.#bytesBefore) / MAX_HELD_BYTES;
  }

  release(): void {
    this.#log.release(this);
  }
}

/**
 * The bundles of a data directory, as the entries of a log of their own. It is made when it is first asked for, and removed
 * when it is closed with nothing held. What a crash leaves of it goes to the groups: see `shareOutBundles`.
 */
export class FileBundleLog implements BundleLog {
  readonly #place: BundleLogPlace;
  readonly #space: FreeSpace;
  readonly #builder = new BatchBuilder(MAX_BATCH_BYTES, true);
  /** Oldest first. */
  readonly #holds = new Set<Hold>();
  #oldest: Hold | null = null;
  #making: Promise<void> | null = null;
  /** When it may be made; Infinity from then on, unless that fails. */
  #retryMs = 0;
  /** Null until it can be written. */
  #log: FileLog | null = null;
  /** Why it takes nothing any more. */
  #failure: Error | null = null;
  #nextIndex = 1;
  #chain = 0;
  /** Of all bundles so far. */
  bytes = 0;

  constructor(place: BundleLogPlace) {
    this.#place = place;
    this.#space = new FreeSpace(place.fileSystem, place.path, MIN_FREE_BYTES);
  }

  hasRoom(): boolean {
    if (this.#failure !== null || !this.#space.isEnough()) {
      return false;
    }
    if (performance.now() >= this.#retryMs) {
      this.#retryMs = Infinity;
      this.#making = this.#make();
    }
    return this.#log !== null && (this.#oldest?.fill ?? 0) < 1;
  }

  write(bundle: Buffer, start: number, end: number, done: Done): void {
    const log = this.#log;
    if (log === null) {
      const refusal = this.#closed();
      queueMicrotask(() => done(refusal));
      return;
    }
    this.#builder.add(EntryType.normal, 0, bundle, start, end);
    const batches = this.#builder.seal(this.#nextIndex, TERM, 0, this.#chain);
    const io = { term: TERM, sequence: this.#nextIndex };
    const hardState = this.#nextIndex === 1 ? { term: TERM, vote: 0, commitIndex: 0 } : null;
    this.#nextIndex++;
    this.#chain = batches[0]?.chain ?? 0;
    this.bytes += end - start;
    // Behind a bundle that was refused, the log refuses the others for the gap.
    log.write({ io, hardState, reset: null, truncateFrom: 0, batches }, (error) => {
      batches[0]?.memory?.release();
      this.#failure ??= error;
      done(error);
    });
  }

  hold(groupId: number): BundleHold {
    const hold = new Hold(this, groupId, this.#nextIndex);
    this.#holds.add(hold);
    this.#oldest ??= hold;
    return hold;
  }

  /** Entries of a group may be in bundles only. */
  keeps(groupId: number): boolean {
    for (const hold of this.#holds) {
      if (hold.groupId === groupId) {
        return true;
      }
    }
    return false;
  }

  /** What it has of a group belongs to a log that was removed. */
  forget(groupId: number): void {
    [...this.#holds].filter((hold) => hold.groupId === groupId).forEach((hold) => hold.release());
  }

  /** All logs of groups are closed. */
  async close(): Promise<void> {
    this.#failure ??= this.#closed();
    await this.#making;
    const log = this.#log;
    this.#log = null;
    await log?.close();
    if (log !== null && this.#holds.size === 0) {
      await removeBundles(this.#place.fileSystem, this.#place.path);
    }
  }

  release(hold: Hold): void {
    this.#holds.delete(hold);
    if (hold === this.#oldest) {
      this.#oldest = this.#holds.values().next().value ?? null;
      this.#log?.dropHead(this.#oldest?.index ?? this.#nextIndex);
    }
  }

  async #make(): Promise<void> {
    const { fileSystem, path, storeId, life } = this.#place;
    const location = { directory: join(path, BUNDLES_NAME), groupId: BUNDLES_GROUP_ID, storeId };
    const log = new FileLog(location, BUNDLE_LOG_OPTIONS, fileSystem);
    try {
      await log.open();
      await writeJournalLife(fileSystem, path, { id: life, files: 1 }, BUNDLES_LIFE_NAME);
      this.#log = log;
    } catch {
      // Meanwhile each group writes by itself, which is slower and not wrong; it hears from the disk what is wrong.
      await log.close().catch(() => {});
      await removeBundles(fileSystem, path).catch(() => {}); // The next start does it.
      this.#retryMs = performance.now() + RETRY_MS;
    }
  }

  #closed(): LogError {
    return new LogError({ code: "DT_LOG_CLOSED", directory: join(this.#place.path, BUNDLES_NAME) });
  }
}

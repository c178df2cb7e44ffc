import { dirname, join } from "node:path";
import { hintPath, SPARE_NAME } from "../directory/log-directory.ts";
import { removeIfThere } from "../fs/file-io.ts";
import type { Done, FileSystem } from "../fs/file-system.ts";
import type { LogCounters } from "../append/log-counters.ts";
import { LogError } from "../log-error.ts";
import type { FileCache } from "../read/file-cache.ts";
import type { Segment } from "./segment.ts";
import type { SegmentList } from "./segment-list.ts";

/** Limits on compaction. */
interface Retention {
  /** The minimum size of the remaining segments. */
  readonly retainBytes: number;
  /** Entries younger than this are kept. */
  readonly retainMs: number;
  /** The delay before the file of a compacted segment is deleted or reused, for readers in other processes. */
  readonly dropDelayMs: number;
}

/** The clocks that a log uses. */
export interface LogClock {
  /** Monotonic time in milliseconds. */
  nowMs(): number;
  /** Milliseconds since the epoch. Compared with entry timestamps. */
  wallMs(): number;
}

export interface HeadDropperContext {
  readonly fileSystem: FileSystem;
  readonly segments: SegmentList;
  readonly files: FileCache;
  readonly retention: Retention;
  readonly clock: LogClock;
  /** Durably records that entries before an index may be deleted. */
  readonly raiseHead: (headIndex: number, done: Done) => void;
  /** Whether the file of a segment would be reused. */
  readonly wantsSpare: (segment: Segment) => boolean;
  /** Called when a file has durably been renamed to the spare name. */
  readonly onSpare: () => void;
  readonly counters: LogCounters;
}

interface DroppedSegment {
  readonly segment: Segment;
  readonly droppedMs: number;
}

/**
 * Overwriting an allocated file takes half the time and less CPU than writing new space. Up to
 * `MAX_REUSED` files therefore wait this many additional delays to be reused.
 */
const REUSE_DELAYS = 5;
const MAX_REUSED = 16;
/** The minimum interval between checks for expired files. */
const MIN_PAUSE_MS = 1000;

/**
 * Compacts a log by dropping whole segments from its head, in a crash-safe order. First, reads of
 * them are rejected. Then the new head is made durable. After the delay, and once they have no
 * readers, the files are recycled or removed. The next open removes any leftover file.
 */
export class HeadDropper {
  readonly #context: HeadDropperContext;
  /** Entries before this index may be dropped. */
  #beforeIndex = 0;
  /** Removed from the segment list, but the new head is not durable yet. Oldest first. */
  #leaving: Segment[] = [];
  /** Durably removed from the log. Oldest first. */
  #dropped: DroppedSegment[] = [];
  #running: Promise<void> | null = null;
  /** The disk is full, so files are not kept for reuse. */
  #isFull = false;
  #mayReuse = true;
  #timer: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(context: HeadDropperContext) {
    this.#context = context;
  }

  /** Allows entries before `beforeIndex` to be dropped. The limit never decreases. */
  allow(beforeIndex: number): void {
    // Entries that are appended later are not included.
    const before = Math.min(beforeIndex, this.#context.segments.nextIndex);
    this.#beforeIndex = Math.max(this.#beforeIndex, before);
    this.poke();
  }

  /** Called when the disk is full. Removes the files that are waiting to be reused. */
  makeSpace(): void {
    this.#isFull = true;
    this.poke();
  }

  stopReuse(): void {
    this.#mayReuse = false;
  }

  /** Checks whether any segment can be dropped or removed now. */
  poke(): void {
    const hasWork = this.#leaving.length > 0 || this.#droppable() > 0 || this.#isDue();
    if (!hasWork && this.#running === null) {
      this.#scheduleCheck();
    } else if (hasWork && this.#running === null && !this.#isClosed) {
      this.#running = this.#run().finally(() => {
        this.#running = null;
        // If the disk is full, the next call retries.
        if (this.#leaving.length === 0) {
          this.poke();
        }
      });
    }
  }

  /** Stops compaction. The next open removes the dropped files that remain. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer ?? undefined);
    await this.#running;
  }

  async #run(): Promise<void> {
    const { segments, clock } = this.#context;
    const count = this.#droppable();
    this.#leaving.push(...segments.all.slice(0, count));
    segments.dropFirst(count);
    this.#context.counters.droppedSegments += count;
    if (this.#leaving.length > 0) {
      const error = await this.#raiseHead(segments.firstIndex);
      if (error === null) {
        const droppedMs = clock.nowMs();
        this.#dropped.push(...this.#leaving.map((segment) => ({ segment, droppedMs })));
        this.#leaving = [];
      } else if (!isNoSpace(error)) {
        this.#isClosed = true; // The log is poisoned, so keep the files.
      }
      // Otherwise keep them until the status can be written. Removing earlier files below may free the space.
    }
    while (this.#isDue() && !this.#isClosed) {
      const { segment } = this.#dropped.shift() as DroppedSegment;
      await this.#end(segment).catch(() => {}); // The next open removes it.
    }
    this.#isFull = false;
  }

  /** Returns the number of segments that can be dropped within the retention limits. */
  #droppable(): number {
    const { segments, retention, clock } = this.#context;
    const { all } = segments;
    if ((all[0] as Segment).nextIndex > this.#beforeIndex) {
      return 0; // The common case. Avoids scanning the many segments of a retained log.
    }
    let leftBytes = all.reduce((sum, segment) => sum + segment.endOffset, 0);
    const youngestMs = retention.retainMs > 0 ? clock.wallMs() - retention.retainMs : Infinity;
    let count = 0;
    for (const segment of all.slice(0, -1)) {
      leftBytes -= segment.endOffset;
      const mayGo =
        segment.nextIndex <= this.#beforeIndex &&
        leftBytes >= retention.retainBytes &&
        segment.maxTimestampMs < youngestMs;
      if (!mayGo) {
        break;
      }
      count++;
    }
    return count;
  }

  /** Whether the oldest dropped file can be reused now or has waited long enough. */
  #isDue(): boolean {
    const [next] = this.#dropped;
    return (
      next !== undefined && this.#context.clock.nowMs() >= next.droppedMs + this.#delayMs(next)
    );
  }

  #delayMs({ segment }: DroppedSegment): number {
    const { retention, wantsSpare } = this.#context;
    const mayWait =
      this.#mayReuse && !this.#isFull && this.#dropped.length <= MAX_REUSED && !wantsSpare(segment);
    return retention.dropDelayMs * (mayWait ? 1 + REUSE_DELAYS : 1);
  }

  /** An idle log needs a timer to trigger the check. */
  #scheduleCheck(): void {
    const [next] = this.#dropped;
    if (next !== undefined && this.#timer === null && !this.#isClosed) {
      const leftMs = next.droppedMs + this.#delayMs(next) - this.#context.clock.nowMs();
      this.#timer = setTimeout(
        () => {
          this.#timer = null;
          this.poke();
        },
        Math.max(MIN_PAUSE_MS, leftMs),
      ).unref();
    }
  }

  #raiseHead(headIndex: number): Promise<Error | null> {
    return new Promise((resolve) => {
      this.#context.raiseHead(headIndex, resolve);
    });
  }

  async #end(segment: Segment): Promise<void> {
    const { fileSystem, files, segments, wantsSpare, onSpare } = this.#context;
    const { path } = segment;
    if (segments.all.some((each) => each.path === path)) {
      return; // After a reset, another segment has this name.
    }
    files.drop(path);
    await segment.whenUnread();
    await removeIfThere(fileSystem, hintPath(path));
    if (wantsSpare(segment)) {
      // Sync the rename before the file is overwritten. Under its old name it must keep its old content.
      await fileSystem.rename(path, join(dirname(path), SPARE_NAME));
      await fileSystem.syncDirectory(dirname(path));
      this.#context.counters.recycledSegments++;
      onSpare();
    } else {
      await fileSystem.remove(path);
    }
  }
}

function isNoSpace(error: Error): boolean {
  return error instanceof LogError && error.code === "DT_LOG_NO_SPACE";
}

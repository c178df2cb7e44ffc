// Hot path: per batch of messages. No closures, and one promise per check.
import type { OpenNode } from "@dt/cluster";
import { DiskSpace, type Space } from "@dt/cluster/internal";
import type { Logger } from "@dt/raft";
import { reservedBytes } from "./reserved-bytes.ts";

const MIN_CHECK_MS = 10;
const MAX_CHECK_MS = 1000;
/** The next check comes before writes at this rate could fill the disk. */
const BYTES_PER_MS = 2 << 20;

/**
 * The disk space that messages leave free, so that the config group can still write. An operator can then delete topics
 * or shorten their retention. Compaction may use half of it.
 */
export class SpaceReserve {
  /** Called when free space falls below the reserve. */
  onTouched: (() => void) | null = null;
  readonly #disk: DiskSpace;
  readonly #logger: Logger;
  readonly #isRunning: () => boolean;
  #checkedMs = -Infinity;
  #intervalMs = MAX_CHECK_MS;
  #isTouched = false;
  #spareBytes: number | undefined;
  /** Runs while the reserve is touched, because an outdated result would reject the first send after an idle period. */
  #recheck: NodeJS.Timeout | undefined;

  constructor(
    { path, fileSystem }: OpenNode["directory"],
    logger: Logger,
    isRunning: () => boolean,
  ) {
    this.#isRunning = isRunning;
    this.#disk = new DiskSpace(path, fileSystem);
    this.#logger = logger;
  }

  /** True if free space was below the reserve at the last check. */
  get isTouched(): boolean {
    this.#checkIfDue();
    return this.#isTouched;
  }

  /** The space that compaction could use at the last check. Undefined before the first one. */
  get spareBytes(): number | undefined {
    this.#checkIfDue();
    return this.#spareBytes;
  }

  #checkIfDue(): void {
    const nowMs = performance.now();
    if (nowMs - this.#checkedMs > this.#intervalMs) {
      this.#checkedMs = nowMs;
      void this.#check();
    }
  }

  async #check(): Promise<void> {
    const space = await this.#disk.read();
    if (space !== null) {
      this.#update(space);
    }
    clearTimeout(this.#recheck);
    if (this.#isTouched) {
      const recheck = (): void => void (this.#isRunning() && this.#check());
      this.#recheck = setTimeout(recheck, MAX_CHECK_MS).unref();
    }
  }

  #update(space: Space): void {
    const { freeBytes } = space;
    this.#spareBytes = Math.max(0, freeBytes - reservedBytes(space) / 2);
    this.#intervalMs = Math.min(MAX_CHECK_MS, Math.max(MIN_CHECK_MS, freeBytes / BYTES_PER_MS));
    const isTouched = freeBytes < reservedBytes(space);
    if (isTouched !== this.#isTouched) {
      this.#isTouched = isTouched;
      if (isTouched) {
        this.onTouched?.();
      }
      this.#logger.warn(
        { freeBytes, reservedBytes: reservedBytes(space) },
        isTouched
          ? "disk is nearly full; this node stores no new messages"
          : "disk space is available again; this node stores messages",
      );
    }
  }
}

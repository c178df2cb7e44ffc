// Hot path: per batch of messages. No closures, and one promise per second.
import { DiskSpace, type Space } from "@dt/cluster/internal";
import type { Logger } from "@dt/raft";

const CHECK_EVERY_MS = 1000;
/** The reserve is this fraction of the file system, up to `MAX_RESERVED_BYTES`. */
const RESERVED_SHARE = 0.05;
const MAX_RESERVED_BYTES = 2 ** 30;

/**
 * The disk space that messages leave free, so that the config group can still write. An operator can then delete topics
 * or shorten their retention.
 */
export class SpaceReserve {
  readonly #disk: DiskSpace;
  readonly #logger: Logger;
  #checkedMs = -Infinity;
  #isTouched = false;

  /** `directory` is the node's data directory. */
  constructor(directory: string, logger: Logger) {
    this.#disk = new DiskSpace(directory);
    this.#logger = logger;
  }

  /** True if free space was below the reserve at the last check. */
  get isTouched(): boolean {
    const nowMs = performance.now();
    if (nowMs - this.#checkedMs > CHECK_EVERY_MS) {
      this.#checkedMs = nowMs;
      void this.#check();
    }
    return this.#isTouched;
  }

  async #check(): Promise<void> {
    const space = await this.#disk.read();
    if (space === null) {
      return;
    }
    const { freeBytes } = space;
    const isTouched = freeBytes < reservedBytes(space);
    if (isTouched !== this.#isTouched) {
      this.#isTouched = isTouched;
      this.#logger.warn(
        { freeBytes, reservedBytes: reservedBytes(space) },
        isTouched
          ? "disk is nearly full; partitions are rejecting new messages"
          : "disk space is available again; partitions are accepting messages",
      );
    }
  }
}

/** Returns the number of bytes to keep free on a file system. */
export function reservedBytes({ sizeBytes }: Pick<Space, "sizeBytes">): number {
  return Math.min(sizeBytes * RESERVED_SHARE, MAX_RESERVED_BYTES);
}

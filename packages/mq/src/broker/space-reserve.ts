// Hot path: per batch of messages. No closures, and one promise per second.
import { DiskSpace } from "@dt/cluster/internal";
import type { Logger } from "@dt/raft";
import { reservedBytes } from "./reserved-bytes.ts";

const CHECK_EVERY_MS = 1000;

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
